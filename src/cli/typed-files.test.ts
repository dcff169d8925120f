/** Commands that read files with mistakes which people make: missing quotes, another tool's syntax, the wrong file. */
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { readEncrypted } from "#test/support/sops-files.ts";
import { readConfigurationFile } from "./configuration-file.ts";
import { buildSecret } from "./objects/create/data-objects.ts";
import { readManifests } from "./objects/manifests.ts";

const scratch = mkdtempSync(join(tmpdir(), "bramble-typed-"));
afterAll(() => rmSync(scratch, { recursive: true }));

function save(name: string, text: string): string {
  const path = join(scratch, name);
  writeFileSync(path, text);
  return path;
}

it("refuses a Secret whose password YAML drops, and warns of one that it may have cut", () => {
  const secret = (value: string) =>
    save("db.yaml", `apiVersion: v1\nkind: Secret\nmetadata: {name: db}\nstringData:\n  a: ${value}\n`);
  expect(() => readManifests([secret("!abcdefgh")])).toThrow(/db.yaml: .*put it in quotes \(line 5\)$/);
  const warnings: string[] = [];
  readManifests([secret("abcdefgh #1x")], false, (warning) => warnings.push(warning));
  expect(warnings).toEqual([expect.stringMatching(/db.yaml:5: .*put it in quotes/)]);
});

describe("--from-env-file", () => {
  function create(text: string) {
    const warnings: string[] = [];
    const secret = buildSecret({ fromEnvFile: [save("a.env", text)] }, (warning) => warnings.push(warning));
    return { data: secret["data"], warnings };
  }

  it("keeps quotes as kubectl does, and says so", () => {
    expect(create('A=1 #2\r\nB="two words"\r\n')).toEqual({
      data: { A: btoa("1 #2"), B: btoa('"two words"') },
      warnings: [
        expect.stringContaining("a.env:1: the # and the text after it become part of A"),
        expect.stringContaining("a.env:2: the quotes become part of B"),
      ],
    });
  });

  it("reads lines that end in CR", () => {
    expect(create("# note\rA=1\r")).toEqual({ data: { A: btoa("1") }, warnings: [expect.stringContaining("has CR")] });
  });

  it("refuses a file that SOPS has encrypted", () => {
    expect(() => create(readEncrypted("project.env"))).toThrow("is encrypted with SOPS");
  });
});

it("refuses a huge file, and a device that never ends", async () => {
  const huge = save("card.img", "");
  truncateSync(huge, 1_500_000_000);
  for (const path of [huge, "/dev/zero"]) {
    expect(() => readManifests([path])).toThrow("it is larger than 32 MB");
    await expect(readConfigurationFile(path)).rejects.toThrow("it is larger than 4 MB");
  }
});
