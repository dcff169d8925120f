/** The agents for HTTPS requests to a voter, directly or through this process's proxy. */
import { Agent, type AgentOptions, type RequestOptions } from "node:https";
import type { Duplex } from "node:stream";
import { assert } from "#lib/assert.ts";
import { identityOf } from "../../pki/peer-identity.ts";
import { openTunnel } from "../network/proxy-tunnel.ts";

export interface VoterAgentOptions {
  readonly caPem: string;
  /** The client certificate; absent for a board that has none yet. */
  readonly certificatePem?: string;
  readonly keyPem?: string;
  readonly isProxied?: boolean;
}

export class TunnelAgent extends Agent {
  readonly #isProxied: boolean;

  constructor(isProxied: boolean, options: AgentOptions = {}) {
    super(options);
    this.#isProxied = isProxied;
  }

  override createConnection(options: RequestOptions, onCreated?: (error: Error | null, socket: Duplex) => void) {
    if (!this.#isProxied) return super.createConnection(options);
    assert(onCreated !== undefined, "an agent's connection may come later");
    openTunnel(`${options.host}:${options.port}`)
      .then((socket) => super.createConnection(Object.assign({ socket }, options)))
      .then(
        (secured) => Reflect.apply(onCreated, undefined, [null, secured]),
        (error: Error) => Reflect.apply(onCreated, undefined, [error]),
      );
    return undefined;
  }
}

/** Accepts only a voter of the fleet. */
export class VoterAgent extends TunnelAgent {
  constructor({ caPem, certificatePem, keyPem, isProxied = false }: VoterAgentOptions, options: AgentOptions = {}) {
    super(isProxied, {
      ...options,
      ca: caPem,
      ...(certificatePem !== undefined && { cert: certificatePem }),
      ...(keyPem !== undefined && { key: keyPem }),
      // The fleet's CA also signs plain boards, so check that the server is a voter. Its address does not matter.
      checkServerIdentity: (_host, certificate) =>
        identityOf(certificate)?.voterId === undefined ? new Error("it is not a voter of the fleet") : undefined,
    });
  }
}
