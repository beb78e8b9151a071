import { readdirSync, readFileSync } from 'node:fs'
import { defineConfig, type Plugin } from 'vite'

/** ownTexts leaves out the English texts that no source names, since only the node says those, and the script must stay small. */
const ownTexts: Plugin = {
  name: 'own-texts',
  enforce: 'pre',
  transform(json, file) {
    if (!file.endsWith('/texts/en.json')) return null
    const sources = readdirSync('chat').filter((name) => name.endsWith('.ts')).map((name) => readFileSync(`chat/${name}`, 'utf8')).join('')
    return JSON.stringify(Object.fromEntries(Object.entries(JSON.parse(json) as object).filter(([key]) => sources.includes(`'${key}'`))))
  },
}

export default defineConfig({
  plugins: [ownTexts],
  build: {
    lib: { entry: 'main.ts', name: 'tenureChat', formats: ['iife'], fileName: () => 'widget.js' },
    outDir: '../../../../../internal/channel/webchat/dist',
    emptyOutDir: true,
    target: 'es2022',
    cssTarget: ['chrome111', 'firefox115', 'safari16.4'],
    rolldownOptions: { output: { strict: true, charset: 'ascii', comments: false } }, // ASCII reads the same whatever charset a proxy or a page names
  },
})
