import { expect, it } from "vitest";
import { anIngress, aRule } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import { proxyProblemsForIngress } from "./ingress-part.ts";

it("what the proxy refuses is reported on the Ingress at fault alone", () => {
  const state = {
    ports: [80, 443],
    problem: undefined,
    refusedIngresses: new Map([["default/odd", "haproxy 2.6.12: timer overflow"]]),
    refusedCertificates: new Map([["default/weak", "key too small"]]),
  };
  const reasons = ["odd", "weak", "sound"].map((name) => {
    const ingress = anIngress(name, { rules: [aRule(name, "web")], tls: [{ secretName: name }] });
    return proxyProblemsForIngress(ingress, state).map(({ reason }) => reason);
  });
  expect(reasons).toEqual([["IngressRefused"], ["CertificateRefused"], []]);
});
