/** Recognizes files that a repository keeps instead of the real content: pointers to large files, and ciphertexts. */
import { decodeLeniently } from "./text-of-bytes.ts";

type Placeholder = readonly [pattern: RegExp, problem: string];

const encrypted = (tool: string) =>
  `is encrypted with ${tool}, which Bramble cannot decrypt: decrypt it, or encrypt it with SOPS and age instead`;
const pointer = (tool: string, command: string) =>
  `is only a pointer of ${tool}, without the content: commit the file without ${tool}, or run \`${command}\` and apply it from that computer`;

/** Placeholders that replace a whole file, by their first bytes. */
const wholeFiles: readonly Placeholder[] = [
  [/^version https:\/\/(git-lfs|hawser)\.github\.com\/spec\//, pointer("Git LFS", "git lfs pull")],
  [/^\/annex\/objects\/\w+-/, pointer("git-annex", "git annex get")],
  [/^.GITCRYPT\W/, encrypted("git-crypt")],
  [/^\$ANSIBLE_VAULT;\d/, encrypted("Ansible Vault")],
  [/^(age-encryption\.org\/v1|-----BEGIN AGE ENCRYPTED FILE-----)\s/, encrypted("age alone")],
  [/^-----BEGIN PGP MESSAGE-----/, encrypted("PGP")],
  [/^(Salted__|U2FsdGVkX1)/, encrypted("OpenSSL or transcrypt")],
  [/^# STRONGBOX ENCRYPTED RESOURCE/, encrypted("Strongbox")],
];

/** Ciphertexts that replace single values of a readable file. */
const singleValues: readonly Placeholder[] = [
  [/!vault +\|-?\s+\$ANSIBLE_VAULT;\d/, encrypted("Ansible Vault")],
  [/^(export )?\w+=["']?encrypted:[\w+/]{100}/m, encrypted("dotenvx")],
  [/"EJ\[1:[\w+/]{43}=:/, encrypted("EJSON")],
  [/ENC\[PKCS7,[\w+/]{20}/, encrypted("eyaml")],
];

const headBytes = 200;

/** Whether a placeholder replaces the whole file, so that even the type of its content is unknown. */
export function isWholePlaceholder(bytes: Uint8Array): boolean {
  return matchPlaceholder(wholeFiles, bytes.subarray(0, headBytes)) !== undefined;
}

/** Returns why the file cannot be used as content, as the words after its name; undefined for an ordinary file. */
export function findPlaceholderProblem(bytes: Uint8Array): string | undefined {
  return matchPlaceholder(wholeFiles, bytes.subarray(0, headBytes)) ?? matchPlaceholder(singleValues, bytes);
}

function matchPlaceholder(placeholders: readonly Placeholder[], bytes: Uint8Array): string | undefined {
  const text = decodeLeniently(bytes).trimStart();
  return placeholders.find(([pattern]) => pattern.test(text))?.[1];
}
