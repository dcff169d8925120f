import { describe, expect, it } from "vitest";
import { base64OfText } from "#api/meta/base64.ts";
import { emptyRepository, type NewSourceInput, planNewSource, planSourceChange } from "./plan-source.ts";

const privateKey = "-----BEGIN OPENSSH PRIVATE KEY-----\nabc\n-----END OPENSSH PRIVATE KEY-----";
const ssh = { url: "git@git.example.com:farm/fleet.git", privateKey, hostKeys: "ssh-ed25519 AAAAC3" };

function planObjects(input: Partial<NewSourceInput>) {
  const empty = { ...emptyRepository, name: "", namespace: "farm", rights: "namespace", serviceAccount: "" } as const;
  return planNewSource({ ...empty, ...input }).map((change) => "object" in change && change.object);
}

describe("planSourceChange", () => {
  const metadata = { namespace: "farm", name: "fleet", uid: "1" };
  const plan = (url: string, input: Partial<NewSourceInput>, shared?: Parameters<typeof planSourceChange>[2]) => {
    const spec = { git: { url, secretName: "keys" }, serviceAccountName: "git", intervalSeconds: 60 };
    const source = { metadata, spec, status: { objects: [], conditions: [] } };
    return planSourceChange(source, { ...emptyRepository, ...input }, shared);
  };
  const https = "https://git.example.com/farm/fleet.git";

  it.each([
    [https, "https://GIT.example.com/barn.git"],
    [ssh.url, "ssh://git@git.example.com:2222/barn.git"],
  ])("keeps the credentials of %s for %s", (before, url) => {
    expect(plan(before, { url })).toMatchObject([{ target: { kind: "ManifestSource" } }]);
  });

  it.each([
    [https, "https://git.example.org/farm/fleet.git", "belong to another server"],
    [ssh.url, https, "belong to another server"],
    [ssh.url, "git@git.example.org:farm/fleet.git", "Paste the whole private key"],
  ])("does not use the credentials of %s for %s", (before, url, message) => {
    expect(() => plan(before, { url })).toThrow(message);
  });

  it("gives a source with a shared Secret one of its own, with the former CA only for the same server", () => {
    const shared = { users: ["barn"], data: { token: "b2xk", "ca.crt": "Y2E=", "age.key": "a2V5" } };
    const readData = (url: string) => {
      const [change] = plan(https, { url, token: "new" }, shared);
      return change?.type === "create" && Object(change.object).data;
    };
    expect(readData(https)).toEqual({ token: "bmV3", "ca.crt": "Y2E=" });
    expect(readData("https://git.example.org/fleet.git")).toEqual({ token: "bmV3" });
  });

  it("removes the token of the former server when the new one needs only a CA", () => {
    const [change] = plan(https, { url: "https://git.example.org/fleet.git", caCertificate: "ca" });
    const secret = { apiVersion: "v1", kind: "Secret", metadata, data: { token: "b2xk", "age.key": "a2V5" } };
    expect(change?.type === "update" && change.change(secret)).toHaveProperty("data", {
      "age.key": "a2V5",
      "ca.crt": base64OfText("ca"),
    });
  });
});

describe("planNewSource", () => {
  it("needs no Secret for a public repository, and takes the name from its address", () => {
    expect(planObjects({ url: " https://git.example.com/farm/My_Fleet.git/ ", path: "/apps/" })).toMatchObject([
      { kind: "ServiceAccount" },
      { kind: "RoleBinding", roleRef: { name: "edit" }, subjects: [{ namespace: "farm", name: "my-fleet-git" }] },
      { metadata: { name: "my-fleet" }, spec: { git: { path: "apps" }, serviceAccountName: "my-fleet-git" } },
    ]);
  });

  it("keeps only the credentials that fit the address, and completes a host key", () => {
    const [secret] = planObjects({ ...ssh, token: "unused", rights: "existing", serviceAccount: "deployer" });
    expect(secret).toHaveProperty("data", {
      "ssh-privatekey": base64OfText(privateKey),
      known_hosts: base64OfText("* ssh-ed25519 AAAAC3"),
    });
  });

  it.each<[Partial<NewSourceInput>, string]>([
    [{ url: " " }, "Enter the address"],
    [{ ...ssh, privateKey: "ssh-ed25519 AAAAC3 me@laptop" }, "is the public key"],
    [{ ...ssh, hostKeys: "\n" }, "the key of the git server"],
    [{ ...ssh, rights: "existing" }, "the name of the ServiceAccount"],
  ])("names the missing input (%#)", (input, message) => {
    expect(() => planObjects(input)).toThrow(message);
  });
});
