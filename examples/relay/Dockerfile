FROM node:26-slim
WORKDIR /app
COPY hearsay-*.tgz ./
RUN npm install --ignore-scripts ./hearsay-*.tgz pg@8 web-push@4
# For --dir /data. A named volume takes over this owner.
RUN install -d -o node -g node -m 700 /data
USER node
ENV PORT=7700
EXPOSE 7700
HEALTHCHECK --interval=5s CMD ["node", "-e", "fetch(`http://127.0.0.1:${process.env.PORT}/ready`).then(({ ok }) => process.exit(ok ? 0 : 1))"]
# Without a shell or npm in between, the relay gets the container's SIGTERM.
ENTRYPOINT ["node", "node_modules/hearsay/dist/cli/bin.js", "relay"]
