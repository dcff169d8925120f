/** Prints answers in the format that `--output` asks for. */
import { UsageError } from "#lib/errors.ts";
import type { Answer } from "./answer.ts";
import type { CliContext } from "./cli-actions.ts";

type AnswerPrinter = Pick<CliContext, "out" | "show" | "wantsData" | "selectFormat">;

export function createAnswerPrinter({ out, err }: Pick<CliContext, "out" | "err">): AnswerPrinter {
  let output: string | undefined;
  let shownColumns: string | undefined;
  const wantsData = () => /^(json|yaml|csv)/.test(output ?? "");

  async function show(answer: Answer): Promise<void> {
    const { text, ifEmpty, items } = answer;
    if (!wantsData()) return ifEmpty !== undefined && items?.rows.length === 0 ? err(ifEmpty) : out(text);
    const [format, name] = output?.split("=") ?? [];
    const tables = { ...(items && { items }), ...answer.tables };
    const table = new Map(Object.entries(tables)).get(name ?? "items");
    if (format !== "csv" && name === undefined) {
      const lists = Object.entries(tables).map(([key, { rows }]) => [key, rows]);
      return printDocument(answer.json ?? { ...answer.about, ...Object.fromEntries(lists) }, answer);
    }
    if (table === undefined)
      throw new UsageError(`there is no table ${name}: use one of ${Object.keys(tables).join(", ")}`);
    if (format !== "csv") return printDocument({ items: table.rows }, answer);
    // The answers of a stream share one heading.
    const hasHeading = !answer.omitsHeading && shownColumns !== `${table.columns}`;
    shownColumns = `${table.columns}`;
    out((await import("./csv-text.ts")).csvText(table, hasHeading));
  }

  async function printDocument(document: unknown, { isOneLine }: Answer): Promise<void> {
    const json = JSON.stringify(document, undefined, isOneLine ? 0 : 2);
    if (output !== "yaml") return out(`${json}\n`);
    const { yamlText } = await import("#api-machinery/yaml/yaml-text.ts");
    out(`${isOneLine ? "---\n" : ""}${yamlText(JSON.parse(json))}`);
  }

  return {
    show,
    wantsData,
    out: (text) => (wantsData() ? err(text) : out(text)),
    selectFormat(chosen) {
      output = chosen;
    },
  };
}
