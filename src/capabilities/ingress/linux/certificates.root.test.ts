import { expect, it } from "vitest";
import { aCertificate } from "#test/support/capabilities/ingress/linux/a-certificate.ts";
import { findCertificateFault } from "./certificates.ts";

const dayMs = 24 * 60 * 60_000;
const certificate = aCertificate("a.example.org");
const wildcard = aCertificate("*.example.org");

it.each([
  ["its host", certificate, ["a.example.org"], 0, undefined],
  ["a wildcard", wildcard, ["a.example.org", "*.example.org"], 0, undefined],
  [
    "another host",
    certificate,
    ["a.example.org", "b.example.org"],
    0,
    "it is not for b.example.org, but for a.example.org",
  ],
  [
    "a host below a wildcard's",
    wildcard,
    ["a.b.example.org"],
    0,
    "it is not for a.b.example.org, but for *.example.org",
  ],
  ["its host, after its time", certificate, ["a.example.org"], 31, expect.stringMatching(/^it expired on 20/)],
])("a certificate for %s", (_, data, hosts, days, expected) => {
  expect(findCertificateFault(data, hosts, Date.now() + days * dayMs)).toEqual(expected);
});
