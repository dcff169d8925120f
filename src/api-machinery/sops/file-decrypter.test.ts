import { describe, expect, it } from "vitest";
import { parseAllDocuments } from "yaml";
import { ageKey, otherAgeKey, readEncrypted, readPlain } from "#test/support/sops-files.ts";
import { FileDecrypter } from "./file-decrypter.ts";

function createDecrypter(keys = ageKey): FileDecrypter {
  return new FileDecrypter(async () => ({ texts: new Map(keys ? [["keys.txt", keys]] : []), remedy: "add it" }));
}

async function decrypt(path: string, content: string | Buffer = readEncrypted(path), keys?: string): Promise<Buffer> {
  return Buffer.from((await createDecrypter(keys).decrypt({ path, bytes: Buffer.from(content) })).bytes);
}

const parse = (bytes: Buffer) => parseAllDocuments(String(bytes), { intAsBigInt: true }).map((each) => each.toJS());
const toWindows = (text: string) => `\uFEFF${text.replaceAll("\n", "\r\n")}`;

describe.each([
  ["as SOPS wrote it", (text: string) => text],
  ["with a byte-order mark and CRLF", toWindows],
  ["in UTF-16", (text: string) => Buffer.from(toWindows(text), "utf16le")],
])("a file %s", (_, save) => {
  it.each(["project.env", "settings.ini", "key.bin"])("gives the bytes of %s", async (name) => {
    expect(await decrypt(name, save(readEncrypted(name)))).toEqual(readPlain(name));
  });

  it.each(["types.yaml", "secret.yaml", "only-encrypted.yaml"])("gives the values of %s", async (name) => {
    expect(parse(await decrypt(name, save(readEncrypted(name))))).toEqual(parse(readPlain(name)));
  });

  it("gives valid JSON", async () => {
    const plain = await decrypt("types.json", save(readEncrypted("types.json")));
    expect(JSON.parse(String(plain))).toEqual(JSON.parse(String(readPlain("types.json"))));
  });
});

it("decrypts a dotenv file that had a byte-order mark and CRLF before it was encrypted", async () => {
  expect(await decrypt("windows.env")).toEqual(readPlain("windows.env"));
});

it.each([0, 1])("decrypts a dotenv file in which every second line ends in CRLF (%i)", async (first) => {
  let count = first;
  const mixed = readEncrypted("project.env").replaceAll("\n", () => (count++ % 2 === 0 ? "\r\n" : "\n"));
  expect(await decrypt("project.env", mixed)).toEqual(readPlain("project.env"));
});

it("keeps comments and line numbers", async () => {
  const lines = String(await decrypt("types.yaml")).split("\n");
  expect(lines).toEqual(expect.arrayContaining(["# head comment", "    # in a list"]));
  const findAccount = (text: string) => text.split("\n").indexOf("kind: ServiceAccount");
  expect(findAccount(String(await decrypt("secret.yaml")))).toBe(findAccount(readEncrypted("secret.yaml")));
});

it("decrypts files that were encrypted separately and then joined", async () => {
  const joined = `${readEncrypted("secret.yaml")}---\n${readEncrypted("only-encrypted.yaml")}`;
  expect(parse(await decrypt("all.yaml", joined))).toHaveLength(3);
});

it("needs a key of each key group", async () => {
  expect(String(await decrypt("groups.yaml", undefined, otherAgeKey + ageKey))).toBe("a: hunter2\n");
  await expect(decrypt("groups.yaml")).rejects.toThrow("it needs keys of 2 key groups");
});

it("leaves other files alone, and loads no key for them", async () => {
  const file = { path: ".sops.yaml", bytes: Buffer.from("# Values look like ENC[AES256_GCM,data:…].\nsops: {a: b}\n") };
  expect(await new FileDecrypter(() => Promise.reject()).decrypt(file)).toBe(file);
});

it.each([
  ["", "there is no age key: add it"],
  [otherAgeKey, "no key in keys.txt fits: add it"],
  [`${ageKey.trimEnd()}X`, "keys.txt has no valid AGE-SECRET-KEY line: add it"],
])("names the recipient of a file whose key is missing (%#)", async (keys, cause) => {
  await expect(decrypt("secret.yaml", undefined, keys)).rejects.toMatchObject({
    message: `secret.yaml:1: SOPS has encrypted this file for ${/age1\w+/.exec(ageKey)}, and ${cause}`,
  });
});

it.each<[string, string | RegExp, string, string]>([
  ["secret.yaml", "name: db", "name: other", ":1: the file was changed after SOPS encrypted it"],
  ["secret.yaml", /.*pin:.*\n/, "", "its MAC does not match"],
  ["secret.yaml", /(mac: .*?data:)..../g, "$1AAAA", "its MAC does not match"],
  ["secret.yaml", /.*mac:.*\n/g, "", "its MAC does not match"],
  ["secret.yaml", /lastmodified: "\d/g, 'lastmodified: "1', "its MAC does not match"],
  ["secret.yaml", "pin:", "puk:", ":8: the value of stringData.puk cannot be decrypted"],
  ["secret.yaml", /(pin: .{30}).*/, "$1", ":8: the value of stringData.pin cannot be decrypted"],
  ["secret.yaml", /pin: .*/, "pin: hunter2", ":8: the value of stringData.pin is not encrypted"],
  ["secret.yaml", /^sops:.*/ms, "", ":6: only a part of this file is encrypted"],
  ["secret.yaml", /$/, "---\npassword: hunter2\n", "only a part of this file is encrypted"],
  ["secret.yaml", / age:/g, " pgp:", "for no age key"],
  ["only-encrypted.yaml", "b: open", "added: hunter2", ":2: the value of added is not encrypted"],
  ["project.env", /$/, "DB_NEW=hunter2\n", "the value of DB_NEW is not encrypted"],
  ["project.env", "EMPTY=", "hunter2", ":5: this line of an encrypted file is not NAME=value"],
  ["project.env", /^sops_.*\n/gm, "", ":3: only a part of this file is encrypted"],
  ["settings.ini", /^port .*/m, "port = hunter2", "the value of other.port is not encrypted"],
  ["settings.ini", /^port .*/m, "hunter2", "this line of an encrypted file is not NAME=value"],
  ["key.bin", /data:..../, "data:AAAA", ":2: the value of data cannot be decrypted"],
])("refuses %s in which %s is replaced by %j", async (name, part, replacement, words) => {
  const refusal = await decrypt(name, readEncrypted(name).replace(part, replacement)).catch(String);
  expect(refusal).toContain(`${name}:`);
  expect(refusal).toContain(words);
  expect(refusal).not.toContain("hunter2");
});

it("hides decrypted values in a message", async () => {
  const decrypter = createDecrypter();
  await decrypter.decrypt({ path: ".env", bytes: Buffer.from(readEncrypted("project.env")) });
  expect(decrypter.hideSecrets(`cannot merge hunter2 (${btoa("hunter2")})`)).toBe("cannot merge *** (***)");
});
