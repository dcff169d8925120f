/** Keeps the values of encrypted files and of Secrets where the converter can put them into a Secret. */
import { quoteForShell } from "../../../../lib/quote-for-shell.ts";
import type { Notes } from "../notes.ts";
import { Value } from "../value.ts";

/** The keys that may have secret values. `*` stands for the name of a service or config. Nothing reads `x-` keys. */
const allowedKey =
  /^(services\.\*\.(environment|command|entrypoint|healthcheck\.test|x-.*)|configs\.\*\.content|x-.*)$/;

/** The keys whose values are settings, such as versions, ports, paths and sizes. They never hold a password. */
const settingKeys = [
  /^services\.\*\.(image|platform|pull_policy|profiles|restart|stop_\w+|healthcheck|user|group_add|working_dir)\./,
  /^services\.\*\.(ports|expose|container_name|hostname|domainname|networks|network_mode|dns\w*|extra_hosts)\./,
  /^services\.\*\.(volumes|tmpfs|devices|env_file|cpu\w+|mem\w+|shm_size|deploy\.(replicas|resources))\./,
  /^(name|networks|volumes\.\*\.(name|external|driver_opts\.device)|(secrets|configs)\.\*\.(name|file))\./,
];
/** The names of variables that are settings under any key, such as the domain in a label for Traefik. */
const settingName = /(^|_)(TAG|VERSION|IMAGE|PORT|DIR|HOST(NAME)?|(SUB)?DOMAIN(_?NAME)?|FQDN|IP|NETWORK|RESOLVER)$/i;

/** Whether a variable looks like a credential. Those go into a Secret, because more people may read the workload. */
export function isCredential(name: string, value: string): boolean {
  if (name.endsWith("_FILE")) return false;
  return /PASS|PWD|SECRET|TOKEN|KEY|CREDENTIAL|SALT/i.test(name) || /:\/\/[^/\s:]*:[^/\s@]+@/.test(value);
}

/**
 * Throws `ComposeError` for a secret value that would become part of a workload, a name or a message. SOPS encrypts
 * every line of `.env` by default, so a variable that is only a setting gets a note instead.
 */
export function checkSecretValues(value: Value, notes: Notes | undefined, keys: readonly string[] = []): void {
  const path = keys.map((key, depth) => (depth === 1 ? "*" : key)).join(".");
  if (allowedKey.test(path)) return;
  if (value.isMap) for (const [key, inner] of value.map()) checkSecretValues(inner, notes, [...keys, key]);
  else if (value.isList) for (const item of value.items()) checkSecretValues(item, notes, keys);
  else if (value.at.isSecret && value.data !== null) {
    const { secretNames } = value.at;
    if (!secretNames?.every((name) => isSetting(name, path, value.text())))
      throw value.error(
        `${keys.join(".")} has a value from an encrypted file or a Secret, and cannot keep it secret: set that value unencrypted (sops --encrypted-regex chooses the keys to encrypt), or use it only in environment, command, entrypoint, a healthcheck or a config`,
      );
    notes?.add(
      value.at,
      `${secretNames.join(", ")} is not kept secret in ${keys.join(".")}: everybody who may read the project's objects sees it`,
      { isAdvice: true },
    );
  }
}

function isSetting(name: string, path: string, text: string): boolean {
  if (isCredential("", text)) return false;
  return settingName.test(name) || (!isCredential(name, "") && settingKeys.some((keys) => keys.test(`${path}.`)));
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
