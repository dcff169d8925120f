import type { GoneEndpoint, ServiceTable } from "#network/services/ports.ts";
import { FakeElementTable } from "../element-table/fake-element-table.ts";

/** The kernel's table of Services in memory. */
export class FakeServiceTable extends FakeElementTable implements ServiceTable {
  readonly released: GoneEndpoint[] = [];

  async prune(): Promise<void> {}

  async releaseClients(endpoints: readonly GoneEndpoint[]): Promise<void> {
    this.released.push(...endpoints);
  }
}
