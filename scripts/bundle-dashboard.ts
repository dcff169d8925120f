/** Makes the dashboard's files: named by their content, compressed once and for all, and listed for who serves them. */
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, extname, join } from "node:path";
import { brotliCompressSync, gzipSync, constants as zlib } from "node:zlib";
import { type BuildOptions, build, type Metafile, type Plugin } from "esbuild";
import { nameInRepository } from "./bundle.ts";
import { renderGuides } from "./manual/dashboard-guides.ts";

const root = join(import.meta.dirname, "..");
const source = join(root, "src/dashboard");

const appEntry = join(root, "src/daemon/dashboard.tsx");

const contentTypes: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".svg": "image/svg+xml",
};

/**
 * Stops zod from compiling schemas to code, which the Content Security Policy forbids. Every script begins with it,
 * because the bundler decides which of them builds the first schema.
 */
const interpretSchemas = "globalThis.__zod_globalConfig??={jitless:true};";

/** Each of zod's types can describe itself as a JSON Schema, which no page asks for. */
const withoutJsonSchemas: Plugin = {
  name: "without-json-schemas",
  setup({ onLoad }) {
    onLoad({ filter: /zod.v4.classic.schemas\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, "utf8").replace(/^ *inst\._zod\.processJSONSchema = .*processors\..*;$/gm, ""),
    }));
  },
};

/** The description of a field, which only the manual's reference reads. */
const fieldDescription = /\.meta\(\{\s*description:\s*"(?:[^"\\]|\\.)*",?\s*\}\)/g;

/** Sizes are in bytes, compressed with Brotli. */
export interface DashboardSizes {
  /** What a browser fetches before anything is shown. */
  readonly firstLoad: number;
  /** The number of files of the first load. */
  readonly firstFiles: number;
  /** With what is fetched only when it is looked at: other pages, the editor, charts and the terminal. */
  readonly all: number;
  /** The guides, which `all` does not count. */
  readonly guides: number;
}

/** The best compression takes seconds, which tests that do not check sizes can save. */
export type Compression = "best" | "fast";

/** Writes into `directory`, replacing what is there in one step. */
export async function bundleDashboard(directory: string, compression: Compression = "best"): Promise<DashboardSizes> {
  const fresh = `${directory}.new`;
  rmSync(fresh, { recursive: true, force: true });
  mkdirSync(fresh, { recursive: true });
  const { metafile } = await build(buildOptions(fresh, await listLaterEntries()));
  const names = Object.keys(metafile.outputs).map((path) => basename(path));
  const icon = addHashed(fresh, "icon", ".svg", readFileSync(join(source, "icon.svg")));
  const named = (stem: string, extension: string) =>
    names.find((name) => name.startsWith(`${stem}-`) && name.endsWith(extension)) ?? fail(`no ${stem}${extension}`);
  const page = readFileSync(join(source, "index.html"), "utf8")
    .replace("{{icon}}", icon)
    .replace("{{style}}", named("style", ".css"))
    .replace("{{app}}", named("app", ".js"));
  writeFileSync(join(fresh, "index.html"), page);
  const guides = renderGuides(named("guides", ".css"), icon);
  for (const [name, text] of guides) writeFileSync(join(fresh, name), text);

  const own = ["index.html", icon, ...names];
  const listed = [...own, ...guides.keys()].map((name) => compressed(fresh, name, compression));
  writeFileSync(
    join(fresh, "assets.json"),
    `${JSON.stringify(
      listed.map(({ asset }) => asset),
      undefined,
      1,
    )}\n`,
  );
  rmSync(directory, { recursive: true, force: true });
  renameSync(fresh, directory);

  const sizeOf = new Map(listed.map(({ asset, packedBytes }) => [asset.name, packedBytes]));
  const sum = (some: readonly string[]) => some.reduce((total, name) => total + (sizeOf.get(name) ?? 0), 0);
  const first = ["index.html", icon, named("style", ".css"), ...staticImports(metafile, named("app", ".js"))];
  return { firstLoad: sum(first), firstFiles: first.length, all: sum(own), guides: sum([...guides.keys()]) };
}

/** The files that the dashboard is made of, relative to the repository. Writes nothing. */
export async function dashboardInputs(): Promise<readonly string[]> {
  const { metafile } = await build({ ...buildOptions(root), absWorkingDir: root, write: false });
  return Object.values(metafile.outputs).flatMap((output) => Object.keys(output.inputs));
}

/** The paths of the modules that the first page does not need, and that `import()` loads later. */
async function listLaterEntries(): Promise<ReadonlySet<string>> {
  const { metafile } = await build({ ...buildOptions(root), absWorkingDir: root, write: false, minify: false });
  const first = new Set([nameInRepository(appEntry)]);
  for (const path of first) {
    const imports = metafile.inputs[path]?.imports ?? [];
    for (const each of imports) if (each.kind === "import-statement") first.add(each.path);
  }
  const entries = Object.values(metafile.outputs).flatMap(({ entryPoint }) => entryPoint ?? []);
  return new Set(entries.filter((path) => !first.has(path)).map((path) => join(root, path)));
}

function buildOptions(outdir: string, laterEntries: ReadonlySet<string> = new Set()) {
  return {
    entryPoints: {
      app: appEntry,
      style: join(root, "src/daemon/lists/styles.css"),
      guides: join(root, "scripts/manual/page/guide.css"),
    },
    outdir,
    entryNames: "[name]-[hash]",
    chunkNames: "[name]-[hash]",
    bundle: true,
    splitting: true,
    format: "esm",
    target: ["chrome140", "firefox133", "safari18.2"],
    // The same functions on the browser's own decoder, in a tenth of the size.
    alias: { "@exodus/bytes/encoding-lite.js": "@exodus/bytes/encoding-browser.js" },
    jsx: "automatic",
    jsxImportSource: "preact",
    minify: true,
    banner: { js: interpretSchemas },
    metafile: true,
    logLevel: "warning",
    plugins: [rewriteImports(laterEntries), withoutJsonSchemas],
  } satisfies BuildOptions;
}

/** A script and what it imports, without what it imports only later. */
function staticImports({ outputs }: Metafile, entry: string): readonly string[] {
  const byName = new Map(Object.entries(outputs).map(([path, output]) => [basename(path), output]));
  const found = new Set<string>([entry]);
  for (const name of found) {
    for (const { path, kind } of byName.get(name)?.imports ?? []) {
      if (kind === "import-statement") found.add(basename(path));
    }
  }
  return [...found];
}

function compressed(directory: string, name: string, compression: Compression) {
  const path = join(directory, name);
  const bytes = readFileSync(path);
  const packed = brotliCompressSync(bytes, {
    params: { [zlib.BROTLI_PARAM_QUALITY]: compression === "best" ? 11 : 1 },
  });
  writeFileSync(`${path}.br`, packed);
  writeFileSync(`${path}.gz`, gzipSync(bytes, { level: 9 }));
  const asset = {
    name,
    contentType: contentTypes[extname(name)] ?? fail(`no content type for ${name}`),
    hash: createHash("sha256").update(bytes).digest("hex").slice(0, 32),
    isImmutable: extname(name) !== ".html",
  };
  return { asset, packedBytes: packed.length };
}

function addHashed(directory: string, stem: string, extension: string, bytes: Uint8Array): string {
  const name = `${stem}-${createHash("sha256").update(bytes).digest("hex").slice(0, 8).toUpperCase()}${extension}`;
  writeFileSync(join(directory, name), bytes);
  return name;
}

/**
 * Imports zod as a namespace, so that esbuild leaves out its unused parts, such as its messages in 50 languages, and
 * drops the descriptions of fields.
 *
 * Also lets each of `laterEntries` import the whole first page, which is loaded by then. esbuild makes one file for each
 * combination of entries that share code, and would otherwise cut the first page into dozens of files.
 */
function rewriteImports(laterEntries: ReadonlySet<string>): Plugin {
  return {
    name: "rewrite-imports",
    setup({ onLoad }) {
      onLoad({ filter: /\.tsx?$/ }, ({ path }) => {
        const text = readFileSync(path, "utf8")
          .replace('import { z } from "zod";', 'import * as z from "zod";')
          .replace(fieldDescription, "");
        const added = laterEntries.has(path) ? `import ${JSON.stringify(appEntry)};` : "";
        return { contents: `${text}\n${added}`, loader: "default" };
      });
    },
  };
}

function fail(what: string): never {
  throw new Error(`the dashboard's bundle has ${what}`);
}
