import { preview } from 'vite';

export const base = process.env.ARGOSY_SITE_BASE ?? '/';

/** Serves the built site on a free loopback port. `vitepress preview` would listen on all interfaces. */
export function serve() {
  return preview({ configFile: false, appType: 'mpa', base, preview: { host: '127.0.0.1', port: 0 } });
}
