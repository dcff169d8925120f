/** Decides where secret values may stand. `docs/compose-keys.md` has the same rules. */
import type { Notes } from "../notes.ts";
import type { Value } from "../value.ts";

/** The keys whose values the converter can put into a Secret. `*` stands for a name. Nothing reads `x-` keys. */
const keptKey =
  /^(services\.\*\.(environment|(post_start\.|pre_stop\.)?command|(post_start|pre_stop)\.environment|entrypoint|healthcheck\.test|x-.*)|configs\.\*\.content|x-.*)$/;

/** Labels that go into a Secret, or whose values are dropped. */
const keptLabel =
  /^services\.\*\.(labels|annotations|deploy\.labels)\.((?!traefik\.)[^/]*|traefik\..*\.basicauth\.users|bramble\.io\/(before-copy|after-copy|may-stop-command))$/i;

/** The usual keys of settings, such as versions, ports, paths and sizes. Even an encrypted variable may stand there. */
const settingKeys = [
  /^services\.\*\.(image|platform|pull_policy|profiles|restart|stop_\w+|healthcheck|user|group_add|working_dir)\./,
  /^services\.\*\.(ports|expose|container_name|hostname|domainname|networks|network_mode|dns\w*|extra_hosts)\./,
  /^services\.\*\.(volumes|tmpfs|devices|env_file|cpu\w+|mem\w+|shm_size|deploy\.(replicas|resources|placement))\./,
  /^services\.\*\.build\.(context|dockerfile|target|tags|platforms)\./,
  /^services\.\*\.(labels|deploy\.labels)\.(traefik\.(?!.*\.middlewares\.[^.]+\.)|[^/]*bramble\.io\/)/i,
  /^(name|networks|volumes\.\*\.(name|external|driver_opts\.(device|o))|(secrets|configs)\.\*\.(name|file))\./,
];

/**
 * Throws `ComposeError` for an encrypted value that would become part of a workload, a name or a message. SOPS encrypts
 * every line of `.env` by default, so a variable in a key that boards must read gets a note instead.
 */
export function checkSecretValues(value: Value, notes: Notes | undefined, keys: readonly string[] = []): void {
  const path = keys.map((key, depth) => (depth === 1 ? "*" : key)).join(".");
  if (keptKey.test(path) || keptLabel.test(path)) return;
  if (value.isMap) for (const [key, inner] of value.map()) checkSecretValues(inner, notes, [...keys, key]);
  else if (value.isList)
    for (const item of value.items()) checkSecretValues(item, notes, [...keys, ...nameLabel(item, path)]);
  else if (value.at.isEncrypted && value.data !== null) checkEncryptedText(value, path, keys.join("."), notes);
}

/** Returns the name of a label that is written as `NAME=value`, so that it is judged like one in a mapping. */
function nameLabel(item: Value, path: string): string[] {
  const isLabel = /\.(labels|annotations)$/.test(path) && typeof item.data === "string";
  return (isLabel && /^([\w./-]+)=/.exec(item.text())?.slice(1)) || [];
}

function checkEncryptedText(value: Value, path: string, shown: string, notes: Notes | undefined): void {
  const { encryptedNames } = value.at;
  if (encryptedNames === undefined || !settingKeys.some((keys) => keys.test(`${path}.`)))
    throw value.error(
      `${shown} has a value from an encrypted file or a Secret, and cannot keep it secret: set that value unencrypted (sops --encrypted-regex chooses the keys to encrypt), or use it only in environment, command, entrypoint, a healthcheck, a hook or a config`,
    );
  notes?.add(
    value.at,
    `${encryptedNames.join(", ")} is not kept secret in ${shown}: everybody who may read the project's objects sees it`,
    { isAdvice: true },
  );
}
