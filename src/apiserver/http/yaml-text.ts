/** Parses YAML of untrusted clients: one document, with bounds on size, aliases and depth. */
import type { DuplicateField } from "#api/exchange.ts";
import type { YamlDocument } from "#api-machinery/yaml/yaml-document.ts";
import { UnreadableTextError } from "#lib/text-of-bytes.ts";
import { MalformedTextError, parseJsonText } from "./json-text.ts";

/** The most YAML tokens in a body, enough for a few thousand fields. Parsing is costly; larger objects can use JSON. */
const tokensMax = 25_000;
/** The most duplicate keys to report, as in Kubernetes. */
const faultsMax = 100;

/** A parsed YAML body. If a key is repeated, the last value wins, as in JSON. */
export interface YamlBody {
  readonly body: unknown;
  readonly duplicateFields: readonly DuplicateField[];
}

/** Parses one YAML document, loading the parser on first use. Throws `MalformedTextError` with line and column. */
export async function parseYamlText(text: string): Promise<YamlBody> {
  // The package is CommonJS, so in the bundle its exports are only under `default`.
  const { default: yaml } = await import("yaml");
  const { parseYaml } = await import("#api-machinery/yaml/yaml-document.ts");
  const { yamlValue } = await import("#api-machinery/yaml/yaml-value.ts");
  if (
    new yaml.Lexer()
      .lex(text)
      .take(tokensMax + 1)
      .reduce((count) => count + 1, 0) > tokensMax
  )
    throw new MalformedTextError(`more than ${tokensMax} YAML tokens: send it as JSON`);
  try {
    const [document, second] = parseYaml(text, { keepsLast: true });
    if (document === undefined) throw new MalformedTextError("the body is empty");
    if (second !== undefined) throw new MalformedTextError("more than one document: send them one by one");
    // Convert through JSON, so that only JSON values within the JSON limits are accepted.
    const body = parseJsonText(JSON.stringify(yamlValue(document)));
    return { body, duplicateFields: repeatedKeys(yaml, document) };
  } catch (thrown) {
    if (thrown instanceof UnreadableTextError) throw new MalformedTextError(thrown.message);
    throw thrown;
  }
}

function repeatedKeys({ visit, isScalar }: typeof import("yaml"), { parsed, lineOf }: YamlDocument): DuplicateField[] {
  const found: DuplicateField[] = [];
  visit(parsed, {
    Map(_key, { items }) {
      const names = new Set<string>();
      for (const { key } of items) {
        if (!isScalar(key)) continue;
        const name = String(key.value);
        if (names.has(name) && found.length < faultsMax)
          found.push({ message: `line ${lineOf(key)}: key ${JSON.stringify(name)} already set in map` });
        names.add(name);
      }
    },
  });
  return found;
}
