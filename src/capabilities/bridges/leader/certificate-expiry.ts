/** Warns before the end of the certificate with which a bridge signs in at its destination. */
import { X509Certificate } from "node:crypto";
import type { Secret } from "#api/kinds/secret.ts";
import type { ObjectCache } from "#client/object-cache.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { findExpiry } from "#telemetry/attention/expiry.ts";
import type { Findings } from "#telemetry/attention/trouble.ts";
import { type MqttBridge, mqttBridgeResource } from "../contract/mqtt-bridge.ts";

export function findCertificateExpiry(
  { metadata: { namespace = "", name }, spec }: MqttBridge,
  secrets: Pick<ObjectCache<Secret>, "get">,
  found: Findings,
  nowMs: number,
): void {
  const key = `${namespace}/${spec.secretName ?? ""}`;
  const endMs = readCertificateEnd(secrets.get(key)?.data?.["tls.crt"]);
  if (endMs === undefined) return;
  const expiry = {
    kind: mqttBridgeResource.kind,
    namespace,
    name,
    what: `The certificate of the bridge ${name}`,
    endMs,
    advice: `The destination refuses an expired certificate. Put a new tls.crt and tls.key into the Secret ${key}.`,
  };
  findExpiry(found, `bridge.${namespace}.${name}.certificate`, lifetimes.ownCertificate, expiry, nowMs);
}

function readCertificateEnd(base64: string | undefined): number | undefined {
  if (base64 === undefined) return undefined;
  try {
    return new X509Certificate(Buffer.from(base64, "base64")).validToDate.getTime();
  } catch {
    // The bridge's boards report a certificate that cannot be read.
    return undefined;
  }
}
