/** Damaged lists, signatures and keys of releases. */
import { expect, it } from "vitest";
import { compareVersions } from "#api/release-version.ts";
import { generateKey, parsePublicKey, parseSecretKey, signContent } from "#capabilities/upgrades/board/minisign.ts";
import { verifyRelease } from "#capabilities/upgrades/board/verify-release.ts";
import { UsageError } from "#lib/errors.ts";
import type { Random } from "#lib/random.ts";
import { fuzz, fuzzTimeout, mutateBytes, mutateValue, outcomeOf, pick } from "#test/support/fuzz.ts";

const { publicKey, publicFile, secretFile } = generateKey();
const secretKey = parseSecretKey(secretFile);
const program = { name: "bramble-linux-arm64", kind: "program", architecture: "arm64", packageMin: "0.6.0" };
const sample = {
  version: "0.7.0",
  expires: "2030-01-01T00:00:00Z",
  files: [{ ...program, size: 1_000, sha256: "0".repeat(64) }],
};
const sign = (list: string) => ({ list, signature: signContent(Buffer.from(list), secretKey, "release") });
const damage = (random: Random, text: string) =>
  mutateBytes(random, Buffer.from(text), ["\n", "\uFEFF", "["]).toString();

it("a damaged list with a good signature is refused, or has a version and plain file names", fuzzTimeout, () =>
  fuzz({
    seeds: 400,
    generate: (random) =>
      sign(pick(random, [damage(random, JSON.stringify(sample)), JSON.stringify(mutateValue(random, sample))])),
    read(signed) {
      const verified = verifyRelease(signed, [publicKey]);
      if ("refusal" in verified) return "refused";
      expect(compareVersions(verified.list.version, "0.0.0")).toBeGreaterThanOrEqual(0);
      for (const { name } of verified.list.files) expect(name).not.toMatch(/^\.|[/\\\0]/);
      return "accepted";
    },
  }),
);

it("no damage after signing gives another list", fuzzTimeout, () => {
  const good = sign(JSON.stringify(sample));
  return fuzz({
    seeds: 400,
    generate(random) {
      const part = pick(random, ["list", "signature"] as const);
      return { ...good, [part]: damage(random, good[part]) };
    },
    read(signed) {
      if ("refusal" in verifyRelease(signed, [publicKey])) return "refused";
      expect(signed.list).toBe(good.list);
      return "accepted";
    },
  });
});

it.each([
  ["public", publicFile, parsePublicKey],
  ["secret", secretFile, parseSecretKey],
])("a damaged %s key is read or refused", fuzzTimeout, (_, text, parse) =>
  fuzz({
    seeds: 200,
    generate: (random) => damage(random, text),
    read: (damaged) => outcomeOf(() => parse(damaged), UsageError),
  }),
);
