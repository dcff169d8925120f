/** The actions behind `bramble ssh` and `bramble tunnel`. */
import type { AdministratorFiles, CliContext, CommandOutput } from "#cli/cli-actions.ts";
import type { AccessTarget } from "../contract/access-request.ts";

export interface SshRequest {
  readonly board: string;
  /** ssh's options before the destination. */
  readonly options: readonly string[];
  /** `BOARD` or `USER@BOARD`. */
  readonly destination: string;
  /** Further options of ssh, and the command. */
  readonly rest: readonly string[];
  /** If given, ssh gets no input and no terminal. */
  readonly output?: CommandOutput;
  /** With `output`: ends ssh. */
  readonly interruption?: AbortSignal;
}

export interface SshOutcome {
  /** ssh's exit code. */
  readonly code: number;
  /** Whether the connection to the board's sshd failed. The ProxyCommand has then printed the cause. */
  readonly hasProxyFailed: boolean;
}

export interface Forward {
  /** 0 selects any free port. */
  readonly localPort: number;
  readonly target: AccessTarget;
}

export interface TunnelRequest {
  readonly board: string;
  /** The local address to listen on. */
  readonly address: string;
  readonly forwards: readonly Forward[];
}

export interface AccessActions {
  runSsh(files: AdministratorFiles, request: SshRequest): Promise<SshOutcome>;
  serveStandardStreams(files: AdministratorFiles, board: string, signal: AbortSignal): Promise<void>;
  serveTunnels(files: AdministratorFiles, request: TunnelRequest, io: CliContext, signal: AbortSignal): Promise<void>;
}
