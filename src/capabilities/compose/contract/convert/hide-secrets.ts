/**
 * Moves the secret parts of a service's commands into its variables, which go into a Secret. A word of the command
 * becomes `$(NAME)`, which the board expands. Health checks and hooks have no such syntax, so a shell reads the variable.
 */

import { z } from "zod";
import { configKey } from "../../../../api/validation/names.ts";
import { jsonAs } from "../../../../lib/parse-json.ts";
import { quoteForShell } from "../../../../lib/quote-for-shell.ts";
import { mayStopCommandAnnotation } from "../../../rollouts/contract/busy/annotations.ts";
import { afterCopyAnnotation, beforeCopyAnnotation } from "../../../volumes/contract/volume-names.ts";
import { mustBeHidden } from "../load/secret-values.ts";
import { checkWordsVariable, runVariable } from "../secret-scripts.ts";
import { Value } from "../value.ts";
import type { Conversion } from "./conversion.ts";
import { listHookVariables } from "./hooks.ts";
import { listLabelMaps } from "./stop-question.ts";

export function moveSecretsToEnvironment(service: Value, conversion: Conversion): void {
  // The name of such a variable cannot be the key of a Secret.
  const oddlyNamed = [...(service.get("environment")?.map() ?? [])].flatMap(([name, value]) =>
    configKey(name) === undefined ? [] : value,
  );
  const words = [...service.itemsAt("entrypoint"), ...service.itemsAt("command"), ...oddlyNamed];
  for (const [index, word] of words.filter((each) => each.at.isSecret && each.text() !== "").entries())
    word.data = `$(${addVariable(service, `BRAMBLE_SECRET_${index + 1}`, word, word.text())})`;
  hideHealthCheck(service);
  for (const key of ["post_start", "pre_stop"])
    for (const [index, hook] of service.itemsAt(key).entries())
      hideHook(service, hook, `BRAMBLE_SECRET_${key.toUpperCase()}_${index + 1}`, conversion);
  for (const labels of ["labels", "annotations"].flatMap((key) => service.get(key) ?? [])) {
    hideLabelCommand(service, labels.get(beforeCopyAnnotation), "BRAMBLE_SECRET_BEFORE_COPY");
    hideLabelCommand(service, labels.get(afterCopyAnnotation), "BRAMBLE_SECRET_AFTER_COPY");
  }
  for (const labels of listLabelMaps(service))
    hideLabelCommand(service, labels.get(mayStopCommandAnnotation), "BRAMBLE_SECRET_MAY_STOP");
}

/** Returns `name`. */
function addVariable(service: Value, name: string, { at }: Value, text: string): string {
  if (service.get("environment") === undefined) service.set("environment", {});
  service.getRequired("environment").set(name, new Value(at, name, text));
  return name;
}

function hideHealthCheck(service: Value): void {
  const test = service.get("healthcheck", "test");
  const [kind, ...words] = test?.items() ?? [];
  const secret = words.find(mustBeHidden);
  const hasShell = kind?.text() === "CMD-SHELL";
  if (test === undefined || secret === undefined || !(hasShell || kind?.text() === "CMD")) return;
  const texts = words.map((word) => word.text());
  const name = hasShell
    ? addVariable(service, "BRAMBLE_SECRET_HEALTHCHECK", secret, texts.join(" "))
    : addVariable(service, checkWordsVariable, secret, quoteForShell(...texts));
  test.data = test.withData(["CMD-SHELL", runVariable(name)]).data;
}

function hideHook(service: Value, hook: Value, name: string, conversion: Conversion): void {
  const command = hook.getRequired("command");
  const variables = listHookVariables(hook, service).filter(([, value]) => mustBeHidden(value));
  const secret = command.items().find(mustBeHidden) ?? variables[0]?.[1];
  if (secret === undefined) return;
  const texts = command.items().map((word) => word.text());
  if (!/(^|\/)(ba|a)?sh$/.test(texts[0] ?? ""))
    conversion.note(
      command,
      "this hook has a secret value, so it runs in /bin/sh: if the image has none, write the value into the Compose file",
    );
  const exports = variables.map(([key, value]) => `export ${quoteForShell(`${key}=${value.text()}`)}; `);
  const script = runVariable(addVariable(service, name, secret, exports.join("") + quoteForShell(...texts)));
  command.data = command.withData(["/bin/sh", "-c", script]).data;
  for (const [key] of variables) hook.getRequired("environment").map().delete(key);
}

function hideLabelCommand(service: Value, label: Value | undefined, name: string): void {
  if (label === undefined || !mustBeHidden(label)) return;
  const words = jsonAs(z.array(z.string()), label.text());
  const script = words === undefined ? label.text() : quoteForShell(...words);
  label.data = runVariable(addVariable(service, name, label, script));
}
