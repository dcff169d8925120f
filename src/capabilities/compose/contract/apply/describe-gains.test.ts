import { expect, it } from "vitest";
import { describeGains } from "./describe-gains.ts";

it("does not tell the administrator that they lack the right which a namespace's user lacks", () => {
  const ingress = {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name: "notes", namespace: "team" },
    spec: { rules: [{ host: "shed.local" }] },
  };
  const refusal =
    'the host shed.local would get requests that are meant for a board, so user "admin" needs the right to create Ingresses in all namespaces: choose another host';
  expect(describeGains(undefined, ingress, refusal)).toEqual([
    "gets the requests for shed.local",
    "is refused to such a user, because the host shed.local would get requests that are meant for a board, so that user needs the right to create Ingresses in all namespaces",
  ]);
});
