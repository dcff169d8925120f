/** The interface through which a board is measured; implemented in `platform`. */
import type { KernelDate } from "#lib/dates.ts";
import type { BoardConnection } from "#protocol/telemetry/node-telemetry.ts";
import type { OpenPort } from "#protocol/telemetry/open-ports.ts";
import type { UsageReading } from "../ports/machine.ts";
import type { RuntimeContainer } from "../ports/runtime.ts";

/** Counters and levels at one moment. */
export interface BoardReading {
  /** CPU time of all processors since the board started. */
  readonly cpu: { readonly busyMs: number; readonly totalMs: number };
  readonly uptimeSeconds: number;
  readonly load1: number;
  readonly memory: Amount;
  /** The file system with Bramble's data. */
  readonly disk: Amount;
  /** The used percentage of the disk's rated lifetime; may exceed 100. Absent if the disk does not report it. */
  readonly diskLifeUsedPercent?: number;
  readonly temperatureCelsius?: number;
  /** Whether the supply voltage is too low. Absent if the board has no sensor. */
  readonly underVoltage?: boolean;
  readonly throttled?: boolean;
  /** The traffic of the interface with the default route, or else of the LAN interface. */
  readonly link: { readonly receivedBytes: number; readonly sentBytes: number };
}

interface Amount {
  readonly usedBytes: number;
  readonly totalBytes: number;
}

export interface BoardGauge {
  read(): Promise<BoardReading>;
}

/** Reads what the interface of `BoardReading.link` is, with the exact signal. Undefined without one; never rejects. */
export type ConnectionGauge = () => Promise<BoardConnection | undefined>;

/** The mesh interface's counters for one peer. */
export interface PeerTraffic {
  readonly node: string;
  /** The address of the peer's last packet: 10.0.0.7:51820. */
  readonly endpoint?: string;
  /** The time of the last handshake; absent before the first one. */
  readonly handshakeMs?: KernelDate;
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

export interface MeshGauge {
  peers(): Promise<readonly PeerTraffic[]>;
}

/** Looks at containers without asking the engine. No method rejects: a result is undefined if it is unknown. */
export interface ContainerGauge {
  /** The ports at which any program listens in the container's network namespace. */
  readOpenPorts(container: RunningContainer): Promise<readonly OpenPort[] | undefined>;
  readCpuMs(container: RunningContainer): Promise<number | undefined>;
}

/** Reads the kernel's counters of a container; undefined once it is gone. */
export type UsageGauge = (container: RunningContainer) => Promise<UsageReading | undefined>;

export type RunningContainer = Pick<RuntimeContainer, "id" | "pid">;
