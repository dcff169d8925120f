/** A connection that is made again whenever it is lost, to the first of its targets that answers. */
import type { Socket } from "node:net";
import { isDeepStrictEqual } from "node:util";
import { type BackoffLimits, backoffMs, doublingMs } from "#lib/backoff.ts";
import type { Clock } from "#lib/clock.ts";
import { formatEndpoint } from "#lib/endpoint.ts";
import type { Logger } from "#lib/logger.ts";
import type { Random } from "#lib/random.ts";
import { connectTimeoutMs, connectTimeoutMsMax, stableAfterMs } from "./link-limits.ts";
import { type ConnectionTarget, MqttConnection, type MqttConnectionOptions } from "./mqtt-connection.ts";
import type { TlsCredentials } from "./tls-credentials.ts";

export interface LinkContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Returns the current credentials: the same object until they are renewed. Called for every connection attempt. */
  readonly credentials: () => TlsCredentials;
  /** Called if the server at `host` shows a certificate of a CA that this board does not trust. */
  readonly onUnknownCa?: ((host: string) => void) | undefined;
}

export interface ReconnectingLinkOptions extends LinkContext, Pick<MqttConnectionOptions, "encodePacket"> {
  readonly clientId: string;
  readonly backoff: BackoffLimits;
  readonly filters?: readonly string[];
  /** The topic whose retained message the broker deletes if the connection breaks. */
  readonly retainedWill?: string;
  readonly will?: { readonly topic: string; readonly payload: string };
  readonly keepAliveSeconds?: number;
  onMessage(topic: string, payload: Uint8Array, isRetained: boolean): void;
  onConnection(connected: boolean): void;
  /** Called if `target` refuses the connection: the process there has ended. */
  onRefused?(target: ConnectionTarget): void;
}

export class ReconnectingLink {
  readonly #options: ReconnectingLinkOptions;
  #targets: readonly ConnectionTarget[] = [];
  /** The index of the target that is tried or used. */
  #position = 0;
  #roundsFailed = 0;
  #connection: MqttConnection | undefined;
  #upSinceMs: number | undefined;
  #cancelRetry: (() => void) | undefined;
  #closed = false;

  constructor(options: ReconnectingLinkOptions) {
    this.#options = options;
  }

  get connected(): boolean {
    return this.#upSinceMs !== undefined;
  }

  /** The target of the present connection; undefined while there is none. */
  get target(): ConnectionTarget | undefined {
    return this.connected ? this.#targets[this.#position] : undefined;
  }

  /** The socket of the present connection, or of the present attempt. */
  get socket(): Socket | undefined {
    return this.#connection?.socket;
  }

  /** Replaces the targets, the preferred one first. The connection stays if its address is still among them. */
  setTargets(targets: readonly ConnectionTarget[]): void {
    if (isDeepStrictEqual(targets.map(targetAddress), this.#targets.map(targetAddress))) return;
    const current = this.#connection === undefined ? undefined : this.#targets[this.#position];
    this.#targets = targets;
    const kept = current === undefined ? -1 : targets.map(targetAddress).indexOf(targetAddress(current));
    if (kept >= 0) {
      this.#position = kept;
      return;
    }
    this.#disconnect("this address is no longer used");
    this.#position = 0;
    this.#roundsFailed = 0;
    this.#connectToTarget();
  }

  /** Connects at once if the link is waiting for its next attempt. */
  retryNow(): void {
    if (this.#cancelRetry !== undefined) this.#connectToTarget();
  }

  publish(topic: string, payload: Uint8Array): boolean {
    return this.#connection?.publish(topic, payload) ?? false;
  }

  publishRetained(topic: string, payload: Uint8Array): void {
    this.#connection?.publishRetained(topic, payload);
  }

  publishAcknowledged(topic: string, payload: Uint8Array): Promise<void> {
    return this.#connection?.publishAcknowledged(topic, payload) ?? Promise.reject(new Error("no voter is connected"));
  }

  close(): void {
    this.#closed = true;
    this.#disconnect("the link was closed");
  }

  #connectToTarget(): void {
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    const target = this.#targets[this.#position];
    if (this.#closed || target === undefined) return;
    const { clientId, clock, credentials, filters, retainedWill, will, keepAliveSeconds, onMessage } = this.#options;
    this.#connection = new MqttConnection({
      target,
      clientId,
      credentials: credentials(),
      clock,
      timeoutMs: doublingMs({ delayMsMin: connectTimeoutMs, delayMsMax: connectTimeoutMsMax }, this.#roundsFailed),
      ...(filters === undefined ? {} : { filters }),
      ...(retainedWill === undefined ? {} : { retainedWill }),
      ...(will === undefined ? {} : { will }),
      ...(keepAliveSeconds === undefined ? {} : { keepAliveSeconds }),
      encodePacket: this.#options.encodePacket,
      onMessage,
      onUp: () => {
        this.#options.logger.info("connected to a voter", { voter: targetAddress(target) });
        this.#upSinceMs = this.#options.clock.monotonicMs();
        this.#options.onConnection(true);
      },
      onDown: (reason, code) => {
        this.#onDown(target, reason);
        if (code === "ECONNREFUSED") this.#options.onRefused?.(target);
        if (code === "SELF_SIGNED_CERT_IN_CHAIN") this.#options.onUnknownCa?.(target.endpoint.host);
      },
    });
  }

  #onDown(target: ConnectionTarget, reason: string): void {
    const { clock, logger } = this.#options;
    const wasUp = this.#upSinceMs !== undefined;
    const upForMs = this.#upSinceMs === undefined ? 0 : clock.monotonicMs() - this.#upSinceMs;
    logger[wasUp ? "warn" : "debug"](wasUp ? "link lost" : "no link", { voter: targetAddress(target), reason });
    this.#connection = undefined;
    this.#upSinceMs = undefined;
    if (wasUp) {
      this.#position = 0;
      // A short connection counts as a failure, or two boards with one name would disconnect each other nonstop.
      this.#roundsFailed = upForMs >= stableAfterMs ? 0 : this.#roundsFailed + 1;
      this.#retryLater();
      this.#options.onConnection(false);
    } else if (this.#position + 1 < this.#targets.length) {
      this.#position += 1;
      this.#connectToTarget();
    } else {
      this.#position = 0;
      this.#roundsFailed += 1;
      this.#retryLater();
    }
  }

  #retryLater(): void {
    const { backoff, clock, random } = this.#options;
    this.#cancelRetry = clock.after(backoffMs(backoff, this.#roundsFailed, random), () => this.#connectToTarget());
  }

  #disconnect(reason: string): void {
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    this.#connection?.close();
    this.#connection = undefined;
    if (this.#upSinceMs === undefined) return;
    this.#upSinceMs = undefined;
    this.#options.logger.info("lost the connection to a voter", { reason });
    this.#options.onConnection(false);
  }
}

function targetAddress({ endpoint, kind }: ConnectionTarget): string {
  return `${formatEndpoint(endpoint)}${kind === "proxy" ? " through the proxy" : ""}`;
}
