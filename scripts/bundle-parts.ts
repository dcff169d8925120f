/**
 * Cuts the program into the parts that `src/daemon/program-parts.ts` runs: one for each source file, and as few as possible
 * for each package (docs/decisions/program-parts.md).
 */
import { readFileSync } from "node:fs";
import { basename, join, posix, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { build, type Plugin } from "esbuild";
import type { Part } from "#daemon/parts-format.ts";
import { assert } from "#lib/assert.ts";
import { nameInRepository } from "./bundle.ts";
import { findImports, type Import, linkPart, toCommonJs, toFunctions } from "./inline-requires.ts";
import { dockerodeLoader, leanPackages } from "./lean-packages.ts";
import { generateOpenApiSources, prebuiltOpenApiFile } from "./prebuilt-openapi.ts";

const root = join(import.meta.dirname, "..");

export interface BundledPart extends Part {
  /** The files it is made of, relative to the repository. */
  readonly inputs: readonly string[];
}

/** A part before its imports have their numbers. */
interface Module {
  readonly name: string;
  readonly code: string;
  readonly inputs: readonly string[];
  /** `name` is that of the imported module, if it is one of the program's. */
  readonly imports: readonly (Import & { readonly name: string })[];
}

/** `level` is LevelDB's native part: `carried` by the single executable, or `beside` the program in its own package. */
type LevelPlace = "carried" | "beside";

/** Returns the program's parts, of which the entry point is the first. */
export async function bundleParts(entryPoint: string, level: LevelPlace): Promise<readonly BundledPart[]> {
  const sources = await readSources(nameInRepository(entryPoint));
  const modules = [...sources, ...(await bundlePackages(usedExports(sources), level))];
  const numbers = new Map(modules.map(({ name }, number) => [name, number]));
  const linked = modules.map(({ name, code, inputs, imports }) => {
    const own = imports.flatMap((each) => {
      const number = numbers.get(each.name);
      return number === undefined ? [] : { ...each, number };
    });
    const needs = [...new Set(own.flatMap(({ isStatic, number }) => (isStatic ? number : [])))];
    const body = linkPart(code, new Map(own.map(({ specifier, number }) => [specifier, number])));
    const [, missing] = /\brequire\("(?!node:)([^"]+)"\)/.exec(body) ?? [];
    assert(missing === undefined || !name.endsWith(".ts"), `${name} imports names or the default of ${missing}`);
    return { name, needs, inputs, body };
  });
  const texts = await toFunctions(linked.map(({ body }) => body));
  return linked.map(({ name, needs, inputs }, number) => ({ name, needs, inputs, text: texts[number] ?? "" }));
}

/** The entry point and all source files that it reaches, nearest first. */
async function readSources(entry: string): Promise<readonly Module[]> {
  const sources = new Map<string, Module>();
  let generated: ReadonlyMap<string, string> = new Map();
  for (let next = [entry]; next.length > 0;) {
    if (next.includes(prebuiltOpenApiFile)) generated = await generateOpenApiSources();
    const found = await Promise.all(next.map((name) => toModule(name, generated.get(name) ?? readSource(name))));
    for (const source of found) sources.set(source.name, source);
    const imported = new Set(found.flatMap(({ imports }) => imports.map(({ name }) => name)));
    next = [...imported].filter((name) => name.endsWith(".ts") && !sources.has(name));
  }
  return [...sources.values()];
}

function readSource(name: string): string {
  return readFileSync(resolve(root, name === dockerodeLoader.source ? dockerodeLoader.bundled : name), "utf8");
}

async function toModule(name: string, source: string): Promise<Module> {
  const code = await toCommonJs(source, "ts");
  const nameOf = (specifier: string) => {
    if (specifier.startsWith("#")) return nameInRepository(fileURLToPath(import.meta.resolve(specifier)));
    return specifier.startsWith(".") ? posix.join(posix.dirname(name), specifier) : specifier;
  };
  return { name, code, inputs: [name], imports: listImports(code, nameOf) };
}

function listImports(code: string, nameOf: (specifier: string) => string): Module["imports"] {
  return findImports(code).map((each) => ({ ...each, name: nameOf(each.specifier) }));
}

/** The exports that the sources use, by package or JSON file. */
function usedExports(sources: readonly Module[]): ReadonlyMap<string, ReadonlySet<string>> {
  const imports = sources.flatMap((source) => source.imports).filter(({ name }) => !/^node:|\.ts$/.test(name));
  const byPackage = Map.groupBy(imports, ({ name }) => name);
  return new Map(Array.from(byPackage, ([name, all]) => [name, new Set(all.flatMap(({ names }) => names))]));
}

/** Bundles each package with only the used exports. Code that several packages share becomes a module of its own. */
async function bundlePackages(used: ReadonlyMap<string, ReadonlySet<string>>, level: LevelPlace): Promise<Module[]> {
  // By its extension, esbuild gives an entry point the `default` of a CommonJS package that Node would give it.
  const entryOf = (name: string) => `used:${name}.mjs`;
  const entries = new Map(Array.from(used.keys(), (name) => [entryOf(name), name]));
  const usedOnly: Plugin = {
    name: "used exports",
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /^used:/ }, ({ path }) => ({ path: path.slice("used:".length), namespace: "used" }));
      onLoad({ filter: /./, namespace: "used" }, ({ path }) => {
        const name = entries.get(`used:${path}`) ?? "";
        const specifier = name.endsWith(".json") ? `./${name}` : name;
        return { contents: `export { ${[...(used.get(name) ?? [])]} } from "${specifier}";`, resolveDir: root };
      });
    },
  };
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    outdir: root,
    bundle: true,
    platform: "node",
    format: "esm",
    write: false,
    metafile: true,
    logLevel: "warning",
    entryPoints: Array.from(entries, ([entry, name]) => ({ in: entry, out: name.replaceAll("/", "-") })),
    splitting: true,
    plugins: [usedOnly, leanPackages, ...(level === "carried" ? [carriedLevel] : [])],
    external: level === "carried" ? [] : ["classic-level"],
  });
  const nameOf = (specifier: string) => {
    const file = specifier.replace(/^\.\//, "");
    return entries.get(metafile.outputs[file]?.entryPoint ?? "") ?? file;
  };
  return Promise.all(
    outputFiles.map(async ({ path, text }) => {
      const file = basename(path);
      const code = await toCommonJs(text, "js");
      const inputs = Object.keys(metafile.outputs[file]?.inputs ?? {});
      return { name: nameOf(file), code, inputs, imports: listImports(code, nameOf) };
    }),
  );
}

/** `classic-level` looks for its native part in its own directory; the executable's is handed to it. */
const carriedLevel: Plugin = {
  name: "carried LevelDB",
  setup({ onLoad, onResolve }) {
    const nativePart = "src/platform/level/native-part.ts";
    onLoad({ filter: /[\\/]classic-level[\\/]binding\.js$/ }, () => ({
      contents: `import { nativePart } from "${nativePart}"; module.exports = nativePart;`,
    }));
    // It is a part already, and must not be bundled a second time.
    onResolve({ filter: /\/native-part\.ts$/ }, () => ({ path: nativePart, external: true }));
  },
};
