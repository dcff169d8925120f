/** The output formats for objects: a table, names, JSON or YAML. */
import { yamlText } from "#api-machinery/yaml/yaml-text.ts";
import type { CliContext } from "../cli-actions.ts";
import type { PlainObject } from "./plain-object.ts";

export const outputForms = ["wide", "name", "json", "yaml"] as const;
export type OutputForm = (typeof outputForms)[number];

/** Returns one object, or several as a `List`, which `apply -f -` can read. `managedFields` are long and rarely needed. */
export function toObjectDocument(objects: readonly PlainObject[], single: boolean): object {
  const [first] = objects;
  const whole =
    single && first !== undefined ? first : { apiVersion: "v1", items: objects, kind: "List", metadata: {} };
  return JSON.parse(JSON.stringify(whole, (key, part: unknown) => (key === "managedFields" ? undefined : part)));
}

/** Formats objects exactly as kubectl does. */
export function formatObjects(objects: readonly PlainObject[], form: "json" | "yaml", single: boolean): string {
  const shown = toObjectDocument(objects, single);
  return form === "json" ? `${JSON.stringify(shown, undefined, 4)}\n` : yamlText(shown);
}

/** Prints the result of a change: the object if `-o` asks for it, or else a line such as `secret/db created`. */
export function printOutcome(
  io: CliContext,
  object: PlainObject,
  outcome: string,
  { output, dryRun }: { readonly output?: OutputForm; readonly dryRun: boolean | "client" },
): void {
  if (output === "json" || output === "yaml") {
    io.verbatim.out(formatObjects([object], output, true));
    return;
  }
  const group = object.apiVersion.includes("/") ? `.${object.apiVersion.split("/")[0]}` : "";
  const shown = `${object.kind.toLowerCase()}${group}/${object.metadata.name}`;
  const note = dryRun === "client" ? " (dry run)" : dryRun ? " (server dry run)" : "";
  io.out(output === "name" ? `${shown}\n` : `${shown} ${outcome}${note}\n`);
}
