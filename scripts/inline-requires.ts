/** Turns an ES module into a part of the program, which loads each of its imports when it first uses it. */
import { transform } from "esbuild";
import { assert } from "#lib/assert.ts";
import { buildConstants, inAscii, outputOptions } from "./bundle.ts";

/** A static import, in esbuild's CommonJS. */
const importLine = /^var (import_\w+) = ((?:__toESM\d*\()?require\((?:"([^"]+)"|\d+)\).*);\n/gm;
const dynamicImport = /\.then\(\(\) => __toESM\d*\(require\("([^"]+)"\)/g;
const linkedDynamicImport = /\.then\(\(\) => require\((\d+)\)/g;
const requireCall = /__toESM\d*\(require\("([^"]+)"\)(?:, 1)?\)|\brequire\("([^"]+)"\)/g;
const exportsBlock =
  /^var part_exports = \{\};\n(?:__export\d*\(part_exports, \{\n([^}]*)\n\}\);\n)?module\.exports = __toCommonJS\d*\(part_exports\);\n/m;

/** Converts an ES module to CommonJS, in the layout that the other functions here expect. */
export async function toCommonJs(source: string, loader: "ts" | "js"): Promise<string> {
  const { code } = await transform(source, {
    loader,
    sourcefile: "part",
    format: "cjs",
    target: outputOptions.target,
    define: buildConstants,
    legalComments: "none",
    supported: { "dynamic-import": false },
  });
  // Zod's `z` has the same members as the package. As one object, it would keep all of them, with 40 languages.
  return code.replaceAll(/\b(import_zod\d*)\.z\./g, "$1.");
}

export interface Import {
  readonly specifier: string;
  readonly isStatic: boolean;
  /** The exports that are used. A package that is imported dynamically is used by its `default`. */
  readonly names: readonly string[];
}

export function findImports(code: string): readonly Import[] {
  const declared = Array.from(code.matchAll(importLine), ([, variable, , specifier = ""]) => ({
    specifier,
    isStatic: true,
    names: Array.from(code.matchAll(new RegExp(`\\b${variable}\\.([\\w$]+)`, "g")), ([, name = ""]) => name),
  }));
  const dynamic = Array.from(code.matchAll(dynamicImport), ([, specifier = ""]) => ({
    specifier,
    isStatic: false,
    names: ["default"],
  }));
  return [...declared, ...dynamic];
}

/** Returns the body of a part's function. `parts` has the part's number for each specifier that is not left to Node. */
export function linkPart(code: string, parts: ReadonlyMap<string, number>): string {
  // Parts have a default export of their own, and need no conversion.
  const linked = code.replace(requireCall, (whole, converted?: string, plain?: string) => {
    const number = parts.get(converted ?? plain ?? "");
    return number === undefined ? whole : `require(${number})`;
  });
  return withInlineRequires(withPlainExports(linked.replace(linkedDynamicImport, ".then(() => require.late($1)")));
}

/** Minifies the bodies of parts, and makes each a function. All in one pass, because each pass has a high fixed cost. */
export async function toFunctions(bodies: readonly string[]): Promise<readonly string[]> {
  // Strict, as ES modules are.
  const functions = bodies.map((body) => `nextPart(function (require, module) { "use strict"; ${body}\n});\n`);
  const { code } = await transform(functions.join(""), outputOptions);
  const [, ...calls] = inAscii(code).split("nextPart");
  assert(calls.length === bodies.length, "no source has the word that separates the parts");
  return calls.map((call) => call.replace(/[,;]\s*$/, ""));
}

/** Moves each `require` to the uses of its result, if it has any: `import_a.b` becomes `(_$0 ??= require("./a.ts")).b`. */
function withInlineRequires(code: string): string {
  const uses = new Map<string, string>();
  const declared = code.replace(importLine, (line, variable: string, call: string) => {
    const isForEffect = !code.includes(`${variable}.`);
    if (isForEffect) return line;
    const short = `_$${uses.size}`;
    uses.set(variable, `(${short} ??= ${call})`);
    return `var ${short};\n`;
  });
  return declared.replace(/\bimport_\w+/g, (variable) => uses.get(variable) ?? variable);
}

/**
 * esbuild's CommonJS exports pass through two getters, one of them shared by all names. V8 can inline neither, and they
 * took a twentieth of a write's time. Here constants are plain properties, and only the other exports have a getter.
 */
function withPlainExports(code: string): string {
  const found = exportsBlock.exec(code);
  if (found === null) return code;
  const [block, list = ""] = found;
  const rest = code.slice(found.index + block.length);
  // esbuild's helper functions stand before the exports.
  const helpers = /\b__\w+\(/.test(rest) ? code.slice(0, found.index) : "";
  const declarations = code.matchAll(/^(?:const|class|(?:async )?function\*?) ([\w$]+)/gm);
  const constants = new Set(Array.from(declarations, ([, name]) => name));
  const properties = Array.from(list.matchAll(/([\w$]+): \(\) => ([\w$.]+)/g), ([, name, value]) =>
    constants.has(value) ? `${name}: ${value}` : `get ${name}() { return ${value}; }`,
  );
  return `${helpers}${rest}\nmodule.exports = { ${properties.join(", ")} };`;
}
