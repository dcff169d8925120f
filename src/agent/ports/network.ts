/** The network of pods, as the agent uses it. */
import type { HostPort } from "#api/kinds/host-ports.ts";
import type { RuntimeContainer } from "./runtime.ts";

export interface NetworkPod {
  readonly uid: string;
  readonly namespace?: string | undefined;
  /** The sandbox's network namespace: a process in it, or the path of a file that holds it. */
  readonly netns: number | string;
  readonly address: string;
  readonly hostPorts: readonly HostPort[];
}

/** Connects pods to the network; implemented with the board's bridge and WireGuard mesh. */
export interface PodNetwork {
  /**
   * Gives a sandbox an `eth0` with `address`, and forwards the host ports to it, once its NetworkPolicies apply.
   * Idempotent. Resolves with the host ports that are reserved for the board and were not forwarded.
   */
  attach(pod: NetworkPod): Promise<readonly number[]>;
  /** Keeps the host ports and fixed addresses of a pod that an earlier process attached, until it is attached again. */
  adopt(pod: NetworkPod): void;
  /** False if the pod's link is gone, down or off the bridge. Cheap enough for a probe. */
  isAttached(podUid: string): boolean;
  /** Removes the pod's link, host ports and other packet rules. Idempotent. */
  detach(podUid: string): Promise<void>;
}

export type DialledSandbox = Pick<RuntimeContainer, "id" | "pid" | "networkPath">;

/** A TCP connection. */
export interface PodConnection {
  /** The data from the other side; ends when that side has no more. */
  readonly input: AsyncIterable<Uint8Array>;
  /** Resolves when more can be written. Rejects when the connection is closed. */
  write(bytes: Uint8Array): Promise<void>;
  endOutput(): void;
  close(): void;
}

/**
 * Connects to a port in a pod from within the pod's network namespace, so that servers on its loopback are reachable,
 * too.
 */
export interface PodDialler {
  /**
   * Connects to the port on 127.0.0.1, ::1 or the pod's address, in the sandbox's network namespace (the host's if
   * `sandbox` is undefined). If all fail, rejects with the first error.
   */
  dial(
    sandbox: DialledSandbox | undefined,
    target: { readonly address: string | undefined; readonly port: number },
    signal: AbortSignal,
  ): Promise<PodConnection>;
}
