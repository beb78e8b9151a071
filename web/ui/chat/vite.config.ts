import { defineConfig } from 'vite'

export default defineConfig({
  esbuild: { legalComments: 'none', charset: 'ascii' },
  build: {
    lib: { entry: 'main.ts', name: 'tenureChat', formats: ['iife'], fileName: () => 'widget.js' },
    outDir: '../../../internal/channel/webchat/dist',
    emptyOutDir: true,
    target: 'es2022',
    cssTarget: ['chrome111', 'firefox115', 'safari16.4'],
  },
})
