/** Logs the requests of clients over HTTPS. Requests of the fleet's own components are not logged. */
import { randomUUID } from "node:crypto";
import type { IncomingMessage } from "node:http";
import type { Identity } from "#api/exchange.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import type { Decision } from "../authorization/authorizer.ts";
import type { RequestAttributes } from "../authorization/request-attributes.ts";
import { type AuditFacts, type AuditLevel, auditEvent } from "./audit-event.ts";

/** The destination of lines. `write` must return at once: a request never waits for the log. */
export interface AuditSink {
  write(line: string): void;
}

export interface AuditOptions {
  readonly level: AuditLevel;
  readonly sink: AuditSink;
}

const quietPaths = new Set(["/healthz", "/livez", "/readyz", "/version"]);

export class AuditLog {
  readonly #options: AuditOptions;
  readonly #clock: Clock;
  readonly #trails = new WeakMap<IncomingMessage, AuditTrail>();

  constructor(options: AuditOptions, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
  }

  /** Returns the request's audit trail, creating it on first use. */
  trailOf(request: IncomingMessage): AuditTrail {
    return this.#trails.getOrInsertComputed(request, () => new AuditTrail(request, this.#options, this.#clock));
  }
}

/** Collects the facts about one request. */
export class AuditTrail {
  readonly #options: AuditOptions;
  readonly #clock: Clock;
  #facts: AuditFacts;
  #isComplete = false;

  constructor({ url = "", headers, socket }: IncomingMessage, options: AuditOptions, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
    this.#facts = {
      auditId: randomUUID(),
      requestUri: url,
      userAgent: headers["user-agent"],
      sourceIp: socket.remoteAddress?.replace(/^::ffff:/u, ""),
      receivedMs: epochMs(clock.now()),
    };
  }

  recordAttributes(attributes: RequestAttributes): void {
    this.#facts = { ...this.#facts, attributes };
  }

  /** Records the user. `target` is the impersonated user, or the same as `asker`. */
  recordUser(asker: Identity, target: Identity): void {
    this.#facts = { ...this.#facts, asker, ...(target !== asker && { target }) };
  }

  /** Records the authorization decision. An allowed long-running request is also logged at once. */
  recordDecision(decision: Decision, isLong: boolean): void {
    this.#facts = { ...this.#facts, decision };
    if (isLong && decision.type === "allowed") this.#write("RequestReceived");
  }

  recordBody(body: unknown): void {
    this.#facts = { ...this.#facts, submitted: body };
  }

  /** Records the audit annotations from admission. */
  recordAnnotations(notes: Readonly<Record<string, string>>): void {
    this.#facts = { ...this.#facts, notes };
  }

  /** Logs the request's end, only once. `code` is absent if the client disconnected before the response. */
  logCompletion(code: number | undefined): void {
    if (this.#isComplete) return;
    this.#isComplete = true;
    const [path = ""] = this.#facts.requestUri.split("?");
    if (quietPaths.has(path)) return;
    if (code !== undefined) this.#facts = { ...this.#facts, code };
    this.#write("ResponseComplete");
  }

  #write(stage: "RequestReceived" | "ResponseComplete"): void {
    const { level, sink } = this.#options;
    sink.write(`${JSON.stringify(auditEvent(this.#facts, level, stage, epochMs(this.#clock.now())))}\n`);
  }
}
