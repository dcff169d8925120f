import { expect, it } from "vitest";
import type { Secret } from "#api/kinds/secret.ts";
import { Findings } from "#telemetry/attention/trouble.ts";
import { aCertificate } from "#test/support/capabilities/ingress/linux/a-certificate.ts";
import type { MqttBridge } from "../contract/mqtt-bridge.ts";
import { findCertificateExpiry } from "./certificate-expiry.ts";

const bridge = { metadata: { namespace: "farm", name: "up" }, spec: { secretName: "login" } } as MqttBridge;
/** It is valid for 30 days. */
const data = aCertificate("farm");

it.each([
  [-1, data, undefined],
  [1, data, "warning"],
  [31, data, "critical"],
  [31, { "tls.crt": btoa("no certificate") }, undefined],
])("a bridge's certificate on day %i", (day, data, severity) => {
  const nowMs = Date.now() + day * 86_400_000;
  const found = new Findings(new Map(), nowMs);
  findCertificateExpiry(bridge, new Map([["farm/login", { data } as Secret]]), found, nowMs);
  expect(found.troubles.get("bridge.farm.up.certificate")?.severity).toBe(severity);
});
