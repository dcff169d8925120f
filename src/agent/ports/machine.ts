/** The facts and the measurements of a board. */

/** Hardware and operating system of the board, for its Node object. */
export interface BoardFacts {
  readonly hostname: string;
  /** The architecture as Go and Kubernetes name it: `amd64`, `arm64`, `arm`. */
  readonly arch: string;
  /** The hardware model, such as `Raspberry Pi 4 Model B Rev 1.4`; undefined if the board does not report it. */
  readonly model: string | undefined;
  readonly cpuCount: number;
  readonly memoryBytes: number;
  /** The size of the file system with the data directory. */
  readonly storageBytes: number;
  readonly kernelVersion: string;
  readonly osImage: string;
  readonly machineId: string;
  readonly systemUuid: string;
  readonly bootId: string;
  /** Whether the engine can apply AppArmor profiles. Raspberry Pi OS has them switched off in its kernel. */
  readonly hasAppArmor: boolean;
  /** IPv4 addresses, starting with that of the default route. Without the interfaces of Bramble and Docker. */
  readonly addresses: readonly string[];
}

export interface DiskSpace {
  /** The kernel's number of the file system. */
  readonly device?: number;
  readonly sizeBytes: number;
  readonly freeBytes: number;
  /** The inode counts; absent on file systems without a fixed number of inodes. */
  readonly inodes?: { readonly total: number; readonly free: number };
}

/** The disk usage of a set of files. */
export interface DiskUse {
  readonly bytes: number;
  readonly inodes: number;
}

/** The total and free memory and process ids of the whole board. */
export interface BoardCapacity {
  readonly memory: { readonly total: number; readonly free: number };
  readonly processes: { readonly total: number; readonly free: number };
}

/** Counters of CPU time and memory. */
export interface UsageReading {
  /** Total CPU time in nanoseconds. */
  readonly cpuNs: number;
  readonly memoryBytes: number;
  /** Processes and threads that run now; absent if the kernel does not count them. */
  readonly processes?: number;
}

/** The counters of the whole board. */
export interface BoardMeter {
  read(): Promise<UsageReading>;
}
