import { messageOf, UsageError } from "#lib/errors.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import type { Succession } from "#protocol/rekey-exchange.ts";
import type { BoardPki } from "../host/fleet-directory.ts";
import { requireUsable } from "../mqtt/tls-credentials.ts";

/**
 * The board's current certificate and key. They are renewed while the board runs: clients read `current` for each
 * connection, servers use `onChange`.
 */
export class BoardCredentials {
  /** The chain of the fleet's CAs after rekeys; undefined if the board still has the CA with which it joined. */
  readonly succession: Succession | undefined;
  #current: BoardPki;
  readonly #superseded = new AbortController();
  readonly #listeners = new Set<(pki: BoardPki) => void>();

  /** Throws `UsageError` if the certificate, key or CA is unusable. */
  constructor(pki: BoardPki, succession?: Succession) {
    try {
      requireUsable(pki);
    } catch (cause) {
      throw new UsageError(
        `the board's certificate, its key or the fleet's CA cannot be used (${messageOf(cause)}): restore pki/ of the data directory from a backup, or run \`${resetKeepingData}\` and join again`,
        { cause },
      );
    }
    this.#current = pki;
    this.succession = succession;
  }

  /** Aborts after a rekey or a recovery. The board then restarts its services with new credentials. */
  get superseded(): AbortSignal {
    return this.#superseded.signal;
  }

  markSuperseded(): void {
    this.#superseded.abort(new Error("the board has a new certificate"));
  }

  get current(): BoardPki {
    return this.#current;
  }

  /** Replaces the credentials. If the new ones are unusable, throws and keeps the old ones. */
  replace(pki: BoardPki): void {
    requireUsable(pki);
    this.#current = pki;
    for (const listener of this.#listeners) listener(pki);
  }

  /** Calls `listener` when the credentials are replaced. Returns a function that unsubscribes. */
  onChange(listener: (pki: BoardPki) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}
