import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { createFleetAuthority } from "../../pki/fleet-authority.ts";
import { writeKubeconfig } from "./kubeconfig.ts";
import { readKubeconfig, readKubeconfigs } from "./read-kubeconfig.ts";

const scratch = mkdtempSync(join(tmpdir(), "bramble-kubeconfig-"));
afterAll(() => rmSync(scratch, { recursive: true }));

const fileOf = (caPem: string, fleet = "farm") =>
  writeKubeconfig({
    fleet,
    server: "https://10.99.0.1:6443",
    caPem,
    certificatePem: "c",
    keyPem: "k",
    voters: ["1", "2", "3"].map((number) => ({ node: `b${number}`, server: `https://10.99.0.${number}:6443` })),
  });

describe("a kubeconfig", () => {
  it("names the fleet by its CA, whatever the file calls its cluster", async () => {
    const { caPem } = await createFleetAuthority("farm");
    // As people do who merge such files.
    const renamed = (text: string) =>
      text.replace("- name: farm", "- name: at-home").replace("cluster: farm", "cluster: at-home");
    expect(readKubeconfig(renamed(fileOf(caPem)), "").fleet).toBe("farm");
    expect(readKubeconfig(renamed(fileOf("none")), "").fleet).toBe("at-home");
  });

  it.each([
    ["clusters: farm\n", "clusters must be a list"],
    ["users:\n- user:\n    token: secret\n", "users[0].name is missing"],
    ["users:\n- name: a\n  user:\n    token: 12345\n", "users[0].user.token must be a string"],
    ['{"contexts": [{"name": "a", "context": ["b"]}]}', "contexts[0].context must be an object"],
    ["# mine\ncurrent-context: [a]\n", "current-context must be a string"],
    ["just text", "the document must be an object"],
  ])("is refused with its file and field: %j", (text, reason) => {
    expect(() => readKubeconfig(text, "/home/config")).toThrow(`/home/config is not a kubeconfig (${reason}): `);
  });

  it.each(["utf8", "utf16le"] as const)("may have a byte-order mark and CRLF, in %s", (encoding) => {
    const bytes = Buffer.from(`\uFEFF${fileOf("ca").replaceAll("\n", "\r\n")}`, encoding);
    expect(readKubeconfig(textOfBytes(bytes), "")).toEqual(readKubeconfig(`# by the parser\n${fileOf("ca")}`, ""));
  });

  it("may name its servers without a scheme", () => {
    expect(readKubeconfig(fileOf("ca").replaceAll("https://", ""), "")).toEqual(readKubeconfig(fileOf("ca"), ""));
  });

  it("says where else the fleet answers", () => {
    const user = readKubeconfigs([{ path: "f", text: fileOf("ca") }], "b2@farm");
    expect(user.server).toBe("https://10.99.0.2:6443");
    expect(user.otherServers).toEqual(["https://10.99.0.1:6443", "https://10.99.0.3:6443"]);
  });

  it("may be several files, of which the first one counts, and have keys in others", () => {
    writeFileSync(join(scratch, "ca.pem"), "the CA");
    writeFileSync(join(scratch, "token"), "secret\n");
    const other = `clusters:
- {name: k3s, cluster: {server: "https://10.0.0.9:6443", insecure-skip-tls-verify: true}}
- {name: shop, cluster: {server: "https://10.0.0.8:6443", certificate-authority: ca.pem}}
- {name: farm, cluster: {server: "https://10.0.0.7:6443"}}
contexts:
- {name: shop, context: {cluster: shop, user: clerk, namespace: till}}
- {name: k3s, context: {cluster: k3s, user: clerk}}
users: [{name: clerk, user: {tokenFile: ./token}}]
current-context: shop
`;
    const empty = { path: "/empty", text: "contexts: null\n" };
    const files = [empty, { path: "/home", text: fileOf("ca") }, { path: join(scratch, "config"), text: other }];
    expect(readKubeconfigs(files)).toMatchObject({ fleet: "farm", server: "https://10.99.0.1:6443", caPem: "ca" });
    expect(readKubeconfigs(files, "shop")).toEqual({
      fleet: "shop",
      server: "https://10.0.0.8:6443",
      caPem: "the CA",
      token: "secret",
      namespace: "till",
      otherServers: [],
    });
    expect(() => readKubeconfigs(files, "k3s")).toThrow("no server with its certificate authority for k3s");
    expect(() => readKubeconfigs(files, "barn")).toThrow(
      'has no context "barn": choose one with --context (there is admin@farm, b1@farm, b2@farm, b3@farm, shop, k3s)',
    );
    expect(() => readKubeconfigs([empty])).toThrow("/empty is empty or has no contexts: save a new kubeconfig");
  });
});
