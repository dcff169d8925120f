/** An extension for tests: a real HTTPS server on loopback with an authority of its own, to which every connection goes. */
import { once } from "node:events";
import type { RequestListener } from "node:http";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import type { Extension } from "#apiserver/extensions/extension.ts";
import { HttpsExtensionTransport } from "#platform/host/clients/extension-transport.ts";
import { exportKeyPem } from "#platform/pki/board-key.ts";
import { keyAlgorithm, loadX509, signingAlgorithm } from "#platform/pki/x509.ts";
import { AgentTo } from "./agent-to.ts";

export class TestExtension {
  readonly server: Server;
  /** For `caBundle`. */
  readonly caBundle: string;
  /** Reaches this server alone, whatever address it is given. */
  readonly transport: HttpsExtensionTransport;
  /** The addresses that connections were meant for, `10.42.0.7:8443`. */
  readonly dialled: string[];

  private constructor(server: Server, caPem: string, port: number) {
    this.server = server;
    this.caBundle = Buffer.from(caPem).toString("base64");
    const agent = new AgentTo(port);
    this.dialled = agent.dialled;
    this.transport = new HttpsExtensionTransport({
      agent,
      lookup: () => {
        throw new Error("tests look up no names");
      },
    });
  }

  /** The certificate is valid for `names`, such as `web.default.svc`. */
  static async open(names: readonly string[], handle: RequestListener): Promise<TestExtension> {
    const { certificatePem, keyPem } = await selfSigned(names);
    const server = createServer({ cert: certificatePem, key: keyPem, requestCert: true, rejectUnauthorized: false });
    server.on("request", handle);
    await once(server.listen(0, "127.0.0.1"), "listening");
    return new TestExtension(server, certificatePem, (server.address() as AddressInfo).port);
  }

  /** The extension behind the Service `name` in `default`. */
  at(name: string, port = 443): Extension {
    return { place: { type: "service", namespace: "default", name, port }, caBundle: this.caBundle };
  }

  async close(): Promise<void> {
    this.transport.close();
    this.server.closeAllConnections();
    await new Promise((resolve) => this.server.close(resolve));
  }
}

/** A certificate that is its own authority. */
export async function selfSigned(names: readonly string[]) {
  const x509 = await loadX509();
  const keys = await crypto.subtle.generateKey(keyAlgorithm, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: [{ CN: [names[0] ?? ""] }],
    keys,
    signingAlgorithm,
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.SubjectAlternativeNameExtension(names.map((value) => ({ type: "dns" as const, value }))),
    ],
  });
  return {
    certificatePem: certificate.toString("pem"),
    keyPem: await exportKeyPem(x509.PemConverter, keys.privateKey),
  };
}
