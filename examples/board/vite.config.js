import react from '@vitejs/plugin-react';

// hearsay is linked from this checkout, which has a React of its own.
const resolve = { dedupe: ['react', 'react-dom'] };
export default { plugins: [react()], resolve, server: { watch: { ignored: ['**/relay-data/**'] } } };
