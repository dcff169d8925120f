/** Keeps the values of encrypted files and of Secrets where the converter can put them into a Secret. */
import { quoteForShell } from "../../../../lib/quote-for-shell.ts";
import type { Notes } from "../notes.ts";
import { Value } from "../value.ts";

/** The keys that may have secret values. `*` stands for the name of a service or config. Nothing reads `x-` keys. */
const allowedKey =
  /^(services\.\*\.(environment|command|entrypoint|healthcheck\.test|x-.*)|configs\.\*\.content|x-.*)$/;

/** Throws `ComposeError` for a secret value that would become part of a workload, a name or a message. */
export function refuseExposedSecrets(value: Value, keys: readonly string[] = []): void {
  if (allowedKey.test(keys.map((key, depth) => (depth === 1 ? "*" : key)).join("."))) return;
  if (value.isMap) for (const [key, inner] of value.map()) refuseExposedSecrets(inner, [...keys, key]);
  else if (value.isList) for (const item of value.items()) refuseExposedSecrets(item, keys);
  else if (value.at.isSecret && value.data !== null)
    throw value.error(
      `${keys.join(".")} has a value from an encrypted file or a Secret, and cannot keep it secret: set that value unencrypted (sops --encrypted-regex chooses the keys to encrypt), or use it only in environment, command, entrypoint, a healthcheck or a config`,
    );
}

/**
 * Moves the secret parts of a service's commands into its variables. A word of the command becomes `$(NAME)`, which
 * the board expands. Health checks have no such syntax, so a shell reads the variable.
 */
export function moveSecretsToEnvironment(service: Value, notes: Notes): void {
  let count = 0;
  const addVariable = ({ at }: Value, text: string) => {
    count += 1;
    const name = `BRAMBLE_SECRET_${count}`;
    if (service.get("environment") === undefined) service.set("environment", {});
    service.getRequired("environment").set(name, new Value(at, name, text));
    return name;
  };
  for (const word of [...service.itemsAt("entrypoint"), ...service.itemsAt("command")])
    if (word.at.isSecret && word.text() !== "") word.data = `$(${addVariable(word, word.text())})`;
  const test = service.get("healthcheck", "test");
  const [kind, ...words] = test?.items() ?? [];
  const secret = words.find(({ at }) => at.isSecret);
  if (test === undefined || secret === undefined) return;
  const texts = words.map((word) => word.text());
  const hasShell = kind?.text() === "CMD-SHELL";
  if (!hasShell)
    notes.add(test.at, "this health check has a secret value, so it runs in /bin/sh: use an image that has one");
  const name = addVariable(secret, hasShell ? texts.join(" ") : quoteForShell(...texts));
  test.data = test.withData([hasShell || kind?.text() === "CMD" ? "CMD-SHELL" : "", `eval "$${name}"`]).data;
}
