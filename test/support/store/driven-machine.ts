/** A state machine with a simple log, for tests that apply transactions one by one. */
import type { StateBackend } from "#store/state-backend.ts";
import { StateMachine } from "#store/state-machine.ts";
import { type Mutation, revision, type Txn, type TxnResult } from "#store/types.ts";
import { MemoryDisk, MemoryStateBackend } from "./memory-state-backend.ts";

export class DrivenMachine {
  readonly machine: StateMachine;
  readonly disk: MemoryDisk;
  readonly backend: MemoryStateBackend;
  term = 1;

  private constructor(machine: StateMachine, backend: MemoryStateBackend) {
    this.machine = machine;
    this.backend = backend;
    this.disk = backend.disk;
  }

  static async open(disk = new MemoryDisk(), flush?: () => Promise<void>): Promise<DrivenMachine> {
    const backend = new MemoryStateBackend(disk, flush);
    return new DrivenMachine(await StateMachine.open(backend satisfies StateBackend), backend);
  }

  txn(txn: Partial<Txn>): TxnResult {
    const command = { type: "txn", txn: { compares: [], mutations: [], ...txn } } as const;
    return this.machine.apply(this.machine.appliedIndex + 1, this.term, command);
  }

  /** Writes each key in its own transaction; the value is the key's name with `suffix`. */
  put(keys: readonly string[], suffix = ""): void {
    for (const key of keys) this.txn({ mutations: [put(key, `${key}${suffix}`)] });
  }

  delete(...keys: string[]): TxnResult {
    return this.txn({ mutations: keys.map((key) => ({ type: "delete", key })) });
  }

  compact(at: number): TxnResult {
    return this.machine.apply(this.machine.appliedIndex + 1, this.term, { type: "compact", revision: revision(at) });
  }
}

export function put(key: string, value: string): Mutation {
  return { type: "put", key, value };
}
