import { FakeElementTable } from "../../element-table/testing/fake-element-table.ts";
import type { GoneEndpoint, ServiceTable } from "../ports.ts";

/** The kernel's table of Services in memory. */
export class FakeServiceTable extends FakeElementTable implements ServiceTable {
  readonly released: GoneEndpoint[] = [];

  async prune(): Promise<void> {}

  async releaseClients(endpoints: readonly GoneEndpoint[]): Promise<void> {
    this.released.push(...endpoints);
  }
}
