import react from '@vitejs/plugin-react';

// hearsay is linked from this checkout, which has a React of its own.
export default { plugins: [react()], resolve: { dedupe: ['react', 'react-dom'] } };
