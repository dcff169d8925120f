/**
 * Moves a service's commands into its variables, which go into a Secret, because any word may be a password. A word of the
 * command becomes `$(NAME)`, which the board expands. Health checks and hooks have no such syntax, so a shell reads the variable.
 */

import { z } from "zod";
import { addedPrefix, runVariable, wordsSuffix } from "#api/rules/secret-scripts.ts";
import { configKey } from "#api/validation/names.ts";
import { mayStopCommandAnnotation } from "#capabilities/rollouts/contract/not-now-names.ts";
import { afterCopyAnnotation, beforeCopyAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { Value } from "../value.ts";
import { quoteForShell } from "./quote-for-shell.ts";
import { listLabelMaps } from "./stop-question.ts";

export function moveSecretsToEnvironment(service: Value): void {
  // The name of such a variable cannot be the key of a Secret.
  const oddlyNamed = [...(service.get("environment")?.map() ?? [])].flatMap(([name, value]) =>
    configKey(name) === undefined ? [] : value,
  );
  const words = [...service.itemsAt("entrypoint"), ...service.itemsAt("command"), ...oddlyNamed];
  for (const [index, word] of words.filter((each) => each.text() !== "").entries())
    word.data = `$(${addVariable(service, String(index + 1), word, word.text())})`;
  hideHealthCheck(service);
  for (const key of ["post_start", "pre_stop"])
    for (const [index, hook] of service.itemsAt(key).entries())
      hideHook(service, hook, `${key.toUpperCase()}_${index + 1}`);
  for (const labels of listLabelMaps(service)) {
    hideLabelCommand(service, labels.get(beforeCopyAnnotation), "BEFORE_COPY");
    hideLabelCommand(service, labels.get(afterCopyAnnotation), "AFTER_COPY");
    hideLabelCommand(service, labels.get(mayStopCommandAnnotation), "MAY_STOP");
  }
}

/** Returns the variable's whole name. */
function addVariable(service: Value, ending: string, { at }: Value, text: string): string {
  const name = addedPrefix + ending;
  if (service.get("environment") === undefined) service.set("environment", {});
  service.getRequired("environment").set(name, new Value(at, name, text));
  return name;
}

function hideHealthCheck(service: Value): void {
  const test = service.get("healthcheck", "test");
  const [kind, ...texts] = test?.items().map((word) => word.text()) ?? [];
  if (test === undefined || texts.length === 0 || (kind !== "CMD-SHELL" && kind !== "CMD")) return;
  const name =
    kind === "CMD"
      ? addVariable(service, `HEALTH${wordsSuffix}`, test, quoteForShell(...texts))
      : addVariable(service, "HEALTHCHECK", test, texts.join(" "));
  test.data = test.withData(["CMD-SHELL", runVariable(name)]).data;
}

function hideHook(service: Value, hook: Value, ending: string): void {
  const command = hook.getRequired("command");
  const assignments = listHookVariables(hook, service).map(([key, value]) => `${key}=${quoteForShell(value.text())} `);
  const script = assignments.join("") + quoteForShell(...command.items().map((word) => word.text()));
  const name = addVariable(service, `${ending}_${wordsSuffix}`, command, script);
  command.data = command.withData(["/bin/sh", "-c", runVariable(name)]).data;
}

/** A hook inherits the container's variables, so this leaves out the repeated ones. */
function listHookVariables(hook: Value, service: Value): [string, Value][] {
  return (hook.get("environment")?.entries() ?? []).filter(
    ([name, value]) => value.data !== null && value.text() !== service.get("environment", name)?.text(),
  );
}

function hideLabelCommand(service: Value, label: Value | undefined, ending: string): void {
  if (label === undefined || label.text().trim() === "") return;
  const words = jsonAs(z.array(z.string()), label.text());
  if (words === undefined && /^\s*\[\s*"/.test(label.text()))
    throw label.error(`${label.key} is no valid list: write it as JSON, such as ["sync", "/data"]`);
  label.data = runVariable(
    words === undefined
      ? addVariable(service, ending, label, label.text())
      : addVariable(service, `${ending}_${wordsSuffix}`, label, quoteForShell(...words)),
  );
}
