# Publishes a tag such as v1.2.3 to npm, with provenance. .github/RELEASING.md has the steps of a release.
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  pack:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # Tests run earlier releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - name: Compare the tag with the version and the changelog
        run: |
          version=$(node --print 'require("./package.json").version')
          [[ $GITHUB_REF_NAME == "v$version" ]] || { echo "::error::package.json has version $version."; exit 1; }
          grep --quiet "^## $version - " CHANGELOG.md || { echo "::error::CHANGELOG.md lacks $version."; exit 1; }
      - run: npm ci
      - run: npm run check
      - run: PHASE=default npm run test:core:all
      - run: PHASE=simulations npm run test:core:all
      - run: PHASE=real-time npm run test:core:all
      - run: PART=rest npm test
      - run: npm run pack:check
      # npm refuses provenance unless the package names the repository that built it.
      - name: Name the repository in the package
        run: |
          home=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY
          npm pkg set repository.type=git "repository.url=git+$home.git" "homepage=$home#readme" "bugs.url=$home/issues"
      - run: npm pack
      - uses: actions/upload-artifact@v7
        with:
          name: package
          path: hearsay-*.tgz
          if-no-files-found: error

  # Only this job may sign and publish, and it runs no code of the project or its dependencies.
  publish:
    needs: pack
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/download-artifact@v7
        with:
          name: package
      - name: Publish
        run: |
          if [[ $GITHUB_REF_NAME == *-* ]]; then tag=next; else tag=latest; fi
          npm publish ./hearsay-*.tgz --provenance --tag "$tag"
