/** Leaves out of the program what its packages carry and it never uses: a board keeps all text that it loads in memory. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Plugin } from "esbuild";

const root = join(import.meta.dirname, "..");

/**
 * Used by dockerode's image builder and its SSH transport, by mqtt's timers in browsers, by pino's worker threads, and by
 * debug's colours.
 */
const unusedPackages =
  /^(@balena\/dockerignore|@grpc\/grpc-js|@grpc\/proto-loader|protobufjs|ssh2|cpu-features|supports-color|tar-fs|thread-stream|worker-timers)$/;
/** `connect` of mqtt, with its WebSockets and SOCKS proxies: `platform/mqtt` opens its sockets itself. */
const unusedFiles = onAnySystem(/\/node_modules\/mqtt\/build\/lib\/connect\/index\.js$/);
/** The parts of Prometheus' client for clusters, gateways, summaries and Node's own metrics. */
const unusedMetrics = onAnySystem(
  /\/@prometheus-io\/client\/lib\/(cluster|defaultMetrics|pushgateway|summary|worker)\.js$/,
);
const inPackage = onAnySystem(/\/node_modules\//);
const inStreamUser = onAnySystem(/\/node_modules\/(mqtt|bl)\/(?!node_modules)/);
const empty = { contents: "module.exports = {}" };

/** A source file, and the one that takes its place in a bundle. */
export const dockerodeLoader = {
  source: "src/platform/docker/load-dockerode.ts",
  bundled: "src/platform/docker/load-dockerode.bundled.ts",
};

export const leanPackages: Plugin = {
  name: "lean packages",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /\/load-dockerode\.ts$/ }, () => ({ path: join(root, dockerodeLoader.bundled) }));
    // Our own sources get the packages that they import.
    onResolve({ filter: unusedPackages }, ({ path, importer }) =>
      inPackage.test(importer) ? { path, namespace: "unused" } : undefined,
    );
    onLoad({ filter: /./, namespace: "unused" }, () => empty);
    onLoad({ filter: unusedFiles }, () => empty);
    onLoad({ filter: unusedMetrics }, () => empty);
    // mqtt makes this table, with `lru-cache`, for every broker that offers aliases of topics. It reads it only on request.
    onLoad({ filter: onAnySystem(/\/node_modules\/mqtt\/build\/lib\/topic-alias-send\.js$/) }, () => ({
      contents: "module.exports = class {}",
    }));
    // Version 4 is a copy of Node's own streams. docker-modem needs version 3, which does not destroy a stream at its end.
    onResolve({ filter: /^readable-stream$/ }, ({ importer }) =>
      inStreamUser.test(importer) ? { path: "node:stream", external: true } : undefined,
    );
    // esbuild drops the unused parts of a namespace only in the file that makes it. Zod's has 40 languages.
    onLoad({ filter: onAnySystem(/\/src\/.*\.ts$/) }, ({ path }) => ({
      contents: readFileSync(path, "utf8").replace(/^import \{ z \} from "zod";$/m, 'import * as z from "zod";'),
      loader: "ts",
    }));
  },
};

/** Lets a pattern for paths match those of Windows too. */
function onAnySystem({ source }: RegExp): RegExp {
  return new RegExp(source.replaceAll("\\/", "[\\\\/]"));
}
