/** Files that the real `sops` has encrypted, with their plain forms and keys. Each has the password `hunter2`. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

export const sopsFixtures = join(import.meta.dirname, "../fixtures/sops");
export const ageKey = readFileSync(join(sopsFixtures, "key.txt"), "utf8");
export const otherAgeKey = readFileSync(join(sopsFixtures, "other-key.txt"), "utf8");

export const readEncrypted = (name: string) => readFileSync(join(sopsFixtures, "encrypted", name), "utf8");
export const readPlain = (name: string) => readFileSync(join(sopsFixtures, "plain", name));
