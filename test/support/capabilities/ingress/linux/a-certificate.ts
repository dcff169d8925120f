import { execFileSync } from "node:child_process";
import type { SecretData } from "#capabilities/ingress/board/proxy-plan.ts";

/** Creates a self-signed certificate for one host. */
export function aCertificate(host: string, key = "ec"): SecretData {
  const algorithm = key === "ec" ? ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"] : ["-newkey", key];
  const subject = ["-subj", `/CN=${host}`, "-addext", `subjectAltName=DNS:${host}`, "-days", "30"];
  const pem = execFileSync("openssl", ["req", "-x509", ...algorithm, "-nodes", "-keyout", "-", ...subject], {
    encoding: "utf8",
    stdio: ["ignore", "pipe", "ignore"],
  });
  const at = pem.indexOf("-----BEGIN CERTIFICATE");
  return { "tls.key": base64(pem.slice(0, at)), "tls.crt": base64(pem.slice(at)) };
}

function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}
