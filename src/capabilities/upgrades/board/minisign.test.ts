/** Against Debian's minisign, in both directions. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { generateKey, parsePublicKey, parseSecretKey, signContent } from "./minisign.ts";
import { verifyRelease } from "./verify-release.ts";

const scratch = mkdtempSync(join(tmpdir(), "bramble-minisign-"));
afterAll(() => rmSync(scratch, { recursive: true }));
const minisign = (...words: string[]) => execFileSync("minisign", words, { cwd: scratch, encoding: "utf8" });
const read = (name: string) => readFileSync(join(scratch, name), "utf8");
const write = (name: string, text: string) => writeFileSync(join(scratch, name), text);

const list = '{"version":"0.6.0","files":[]}\n';
const ours = generateKey();
const signed = (text: string) => ({
  list: text,
  signature: signContent(Buffer.from(text), parseSecretKey(ours.secretFile), "bramble 0.6.0"),
});
write("list", list);
write("ours.pub", ours.publicFile);
write("ours.key", ours.secretFile);

it("minisign accepts our signatures, made with our key or with its own", () => {
  minisign("-G", "-W", "-p", "its.pub", "-s", "its.key");
  expect(parsePublicKey(read("its.pub")).id).toMatch(new RegExp(`^0*${/(\w+)\n/.exec(read("its.pub"))?.[1]}$`));
  for (const name of ["ours", "its"]) {
    write("list.minisig", signContent(Buffer.from(list), parseSecretKey(read(`${name}.key`)), "a comment"));
    expect(minisign("-V", "-H", "-Q", "-p", `${name}.pub`, "-m", "list")).toBe("a comment\n");
  }
});

it.each([
  ["prehashed", []],
  ["legacy", ["-l"]],
])("minisign signs with our key, and we accept its %s signature", (_, flags) => {
  minisign("-S", ...flags, "-s", "ours.key", "-m", "list", "-t", "größer ");
  expect(verifyRelease({ list, signature: read("list.minisig") }, [generateKey().publicKey, ours.publicKey])).toEqual({
    list: { version: "0.6.0", files: [] },
    keyId: ours.publicKey.id,
  });
});

it("reads keys and signatures as Notepad saves them, and a key's line alone", () => {
  const saved = (text: string) => `\uFEFF${text.replaceAll("\n", "\r\n")}\r\n`;
  const { text } = ours.publicKey;
  for (const each of [saved(ours.publicFile), ` ${text} `]) expect(parsePublicKey(each).text).toBe(text);
  expect(parseSecretKey(saved(ours.secretFile)).publicKey.text).toBe(text);
  expect(verifyRelease({ list, signature: saved(signed(list).signature) }, [ours.publicKey])).toHaveProperty("list");
});

it("says what a wrong key file is", () => {
  const secretWith = (at: number, text: string) => {
    const bytes = Buffer.from(ours.secretFile.split("\n")[1] ?? "", "base64");
    bytes.write(text, at);
    return bytes.toString("base64");
  };
  expect(() => parsePublicKey(ours.secretFile)).toThrow("this is a secret key");
  expect(() => parseSecretKey(ours.publicFile)).toThrow("this is a public key");
  for (const text of ["", "ssh-ed25519 AAAA", ours.publicKey.text.slice(0, 50), ours.publicFile.repeat(2)])
    expect(() => parsePublicKey(text)).toThrow("not a public key");
  expect(() => parseSecretKey(secretWith(2, "Sc"))).toThrow("has a password");
  expect(() => parseSecretKey(secretWith(70, "scratched"))).toThrow("damaged");
});

const { signature } = signed(list);
it.each([
  ["without a signature", { list, signature: "" }, "Unsigned"],
  ["whose signature is cut short", { list, signature: signature.slice(0, -20) }, "Malformed"],
  ["that was changed", { list: list.replace("6", "7"), signature }, "Changed"],
  ["whose trusted comment was changed", { list, signature: signature.replace("0.6.0", "0.7.0") }, "Changed"],
  ["that is no list", signed("hello"), "Malformed"],
  ["whose version is a path", signed(list.replace("0.6.0", "../0.6.0")), "Malformed"],
])("refuses a release %s", (_, release, refusal) => {
  expect(verifyRelease(release, [ours.publicKey])).toMatchObject({ refusal });
});

it("names the key of a release that no trusted key has signed", () => {
  for (const keys of [[], [generateKey().publicKey]])
    expect(verifyRelease(signed(list), keys)).toEqual({
      refusal: "UnknownKey",
      message: expect.stringContaining(ours.publicKey.id),
    });
});
