import { defineConfig } from 'vite'

export default defineConfig({
  base: './', // it works under any prefix
  build: {
    outDir: '../dist',
    emptyOutDir: true,
    target: 'es2022',
    assetsInlineLimit: 0, // the content security policy allows no data: addresses
    modulePreload: false,
    license: { fileName: 'assets/licenses.txt' }, // of the bundled libraries
    rolldownOptions: { output: { comments: false } },
  },
})
