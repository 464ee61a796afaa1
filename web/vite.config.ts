import { defineConfig } from "vite"

// Two files beside the page, with names that stay: the node says when they have changed, by ETag.
export default defineConfig({
  base: "./",
  build: {
    outDir: "../src/base/web/page",
    emptyOutDir: true,
    target: "es2022",
    modulePreload: false,
    rollupOptions: {
      output: { entryFileNames: "page.js", assetFileNames: "page[extname]" },
    },
  },
  // `npx vite` shows the page while it is worked on, with what a node at this address answers.
  server: {
    proxy: Object.fromEntries(["/v1", "/admin", "/ready", "/metrics"].map(path =>
      [path, { target: process.env["CLOUDULER_API"] ?? "http://127.0.0.1:8420", changeOrigin: true,
        configure: proxy => proxy.on("proxyReq", request => request.removeHeader("origin")) }])),
  },
})
