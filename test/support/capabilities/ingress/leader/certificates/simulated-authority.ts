/** Issues certificates that are JSON, for tests without keys. */
import type { Secret } from "#api/kinds/secret.ts";
import type {
  CertificateAuthority,
  CertificateFacts,
  CertificateOrder,
  IssuedCertificate,
} from "#capabilities/ingress/leader/certificates/certificate-authority.ts";

export const lifeMs = 90 * 24 * 60 * 60_000;

export class SimulatedAuthority implements CertificateAuthority {
  readonly orders: CertificateOrder[] = [];
  /** Controls the next orders: throws, or returns the time from which certificates are valid. */
  decide: () => number | Promise<number> = () => 0;

  makeAccountKey(): string {
    return "a key";
  }

  thumbprintOf(accountKey: string): string | undefined {
    return accountKey === "" ? undefined : "t".repeat(43);
  }

  textOf(base64: string): string {
    return Buffer.from(base64, "base64").toString();
  }

  factsOf({ data = {} }: Secret): CertificateFacts | undefined {
    const text = this.textOf(data["tls.crt"] ?? "");
    return text.startsWith("{") ? JSON.parse(text) : undefined;
  }

  async order(order: CertificateOrder): Promise<IssuedCertificate> {
    this.orders.push(order);
    const validFromMs = await this.decide();
    const facts: CertificateFacts = { hosts: order.hosts, validFromMs, validUntilMs: validFromMs + lifeMs };
    return { certificate: JSON.stringify(facts), key: "a key" };
  }
}
