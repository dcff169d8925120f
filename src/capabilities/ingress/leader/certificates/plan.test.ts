import { describe, expect, it } from "vitest";
import { type ConfigMap, configMapResource } from "#api/kinds/config-map.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { anIngress } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import { addFailedOrder, delayBeforeRetry, formatFailedOrders, parseFailedOrders } from "./failed-orders.ts";
import { type CertificateInputs, newCertificateSecret, planCertificate } from "./plan.ts";
import { readIssuer } from "./read-issuer.ts";

const hourMs = 60 * 60_000;
const issuer = {
  directory: "https://acme.example.org/dir",
  email: "me@example.org",
  caBundle: undefined,
  externalAccount: undefined,
};
const ordered = { "ingress.bramble.io/certificate-issuer": "test" };
const createdAt = (hour: number) => ({ creationTimestamp: `2026-01-01T0${hour}:00:00Z` });
const site = (hosts: readonly string[], metadata: object = {}) =>
  anIngress("site", { tls: [{ hosts, secretName: "site" }] }, { annotations: ordered, ...createdAt(2), ...metadata });

const worldOf = (given: Partial<CertificateInputs>): CertificateInputs => ({
  key: "default/site",
  ingresses: [site(["a.example.org"])],
  issuer: () => ({ kind: "usable", issuer }),
  secret: undefined,
  facts: undefined,
  failed: undefined,
  nowMs: 0,
  ...given,
});

describe("a certificate", () => {
  const older = anIngress("older", { rules: [{ host: "a.example.org" }] }, { namespace: "shop", ...createdAt(1) });
  const younger = anIngress("younger", { rules: [{ host: "a.example.org" }] }, { namespace: "shop", ...createdAt(3) });

  it.each([
    ["a wildcard", [site(["*.example.org"])], "*.example.org cannot be proved by HTTP"],
    ["no host", [site([])], "a certificate needs a name"],
    [
      "the site of another namespace",
      [site(["a.example.org"]), older],
      "older Ingress shop/older of another namespace",
    ],
    [
      "a site of cert-manager",
      [site(["a.example.org"], { annotations: { ...ordered, "cert-manager.io/cluster-issuer": "x" } })],
      "asks cert-manager for its certificate, too",
    ],
  ])("is not ordered for %s", (_, ingresses, reason) => {
    expect(planCertificate(worldOf({ ingresses }))).toEqual({
      kind: "refuse",
      reason: expect.stringContaining(reason),
    });
  });

  it("is ordered for a site that another namespace names later", () => {
    expect(planCertificate(worldOf({ ingresses: [younger, site(["a.example.org"])] })).kind).toBe("order");
  });

  it("is ordered again for other hosts, and of another authority", () => {
    const secret = newCertificateSecret("default/site", issuer, { "tls.crt": "YQ==" });
    const facts = { hosts: ["a.example.org"], validFromMs: 0, validUntilMs: 90 * 24 * hourMs };
    const held = worldOf({ secret, facts });
    const other = { ...issuer, directory: "https://other.example.org/dir" };
    expect(planCertificate(held)).toEqual({ kind: "wait", recheckMs: 12 * hourMs });
    expect(planCertificate({ ...held, ingresses: [site(["a.example.org", "b.example.org"])] }).kind).toBe("order");
    expect(planCertificate({ ...held, issuer: () => ({ kind: "usable", issuer: other }) }).kind).toBe("order");
  });
});

it("failed orders wait longer each time, and corrections are tried at once, but not for ever", () => {
  let failed = addFailedOrder(undefined, "a", 0);
  expect(delayBeforeRetry(failed, "a", 0)).toBe(hourMs / 4);
  expect(delayBeforeRetry(failed, "b", 0)).toBe(0);
  for (let count = 1; count < 9; count += 1) failed = addFailedOrder(failed, "a", 0);
  expect(delayBeforeRetry(failed, "a", 0)).toBe(24 * hourMs);
  expect(delayBeforeRetry(failed, "b", 0)).toBe(24 * hourMs);
  expect(parseFailedOrders(formatFailedOrders(failed))).toEqual(failed);
  expect(parseFailedOrders("nonsense")).toBeUndefined();
  expect(delayBeforeRetry(addFailedOrder(undefined, "a", 0, 48 * hourMs), "a", 0)).toBe(48 * hourMs);
  // The order failed while the clock was a month ahead.
  expect(delayBeforeRetry(addFailedOrder(undefined, "a", 720 * hourMs), "a", 0)).toBe(0);
});

describe("an issuer", () => {
  const complete = { directory: issuer.directory, email: issuer.email, "terms-agreed": "true" };
  const settings = (data: ConfigMap["data"]) =>
    parseOrRefuse(configMapResource, { metadata: { name: "test", namespace: "kube-system" }, data });

  it.each([
    ["directory", { directory: "http://acme.example.org/" }, "has no directory"],
    ["directory that is a URL", { directory: "https://acme.example.org:port/" }, "has no directory"],
    ["email", { email: "me" }, "has no email"],
    ["agreement", { "terms-agreed": "yes" }, 'set terms-agreed to "true"'],
    ["certificate in ca-bundle", { "ca-bundle": "x" }, "it must be in PEM"],
    ["key of its account", { "eab-key-id": "1" }, "has no eab-hmac-key"],
  ])("without a %s is refused", (_, change, reason) => {
    const read = readIssuer("test", settings({ ...complete, ...change }), undefined, (text) => text);
    expect(read).toEqual({ kind: "unusable", reason: expect.stringContaining(reason) });
  });

  it("is read", () => {
    expect(readIssuer("test", settings(complete), undefined, (text) => text)).toEqual({ kind: "usable", issuer });
  });

  it("may have its account's key in either base64", () => {
    const account = parseOrRefuse(secretResource, {
      metadata: { name: "test", namespace: "kube-system" },
      data: { "eab-hmac-key": "+/+/YQ==" },
    });
    const read = readIssuer("test", settings({ ...complete, "eab-key-id": "1" }), account, (text) => text);
    expect(read).toMatchObject({ issuer: { externalAccount: { keyId: "1", hmacKey: "-_-_YQ" } } });
  });
});
