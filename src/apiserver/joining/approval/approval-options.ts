import type { ApiTransport } from "#api/exchange.ts";
import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { SharedBroker } from "#protocol/join-exchange.ts";
import type { ReplicatedStore } from "#replication/ports.ts";

export interface ApprovalOptions {
  /** The store that decrypts Secrets. */
  readonly store: ReplicatedStore;
  /** A client with an administrator's rights. */
  readonly api: ApiTransport;
  /** Returns the SHA-256 of a certificate request's key. Throws `TerminalError` unless that key has signed it. */
  readonly hashCsrKey: (csrPem: string) => Promise<string>;
  /** The annotations under `bramble.io/` that users set on Nodes. A successor gets only these of that domain. */
  readonly ownerAnnotations: readonly string[];
  /** Tells a board that it is invited to become a voter. */
  readonly tellInvited: (node: string, isInvited: boolean) => Promise<void>;
  readonly sharedBroker?: SharedBroker | undefined;
  readonly newUid: () => string;
  readonly clock: Clock;
  readonly log: Logger;
}
