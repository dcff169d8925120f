/**
 * The three sorts of steps that bring stored data to today's format (docs/design/migrations.md). Every step can be repeated, and
 * leaves data that the previous release still reads.
 */
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { ApiClient } from "#client/api-client.ts";

interface Step {
  /** The first format in which no data needs this step. */
  readonly format: number;
}

/** Rewrites single objects. Readers get the result at once, and it is stored when all voters have confirmed their upgrade. */
export interface ObjectStep extends Step {
  /** Such as `PersistentVolumeClaim`. */
  readonly kinds: readonly string[];
  /** Pure. Returns `object` itself if it has today's form. */
  readonly migrateObject: (object: ApiObject) => ApiObject;
}

/** Changes objects that depend on each other. The leader runs it when all voters have confirmed their upgrade. */
export interface StateStep extends Step {
  readonly migrateState: (client: ApiClient) => Promise<void>;
}

/** Changes a machine's data directory, when that machine has confirmed its upgrade. */
export interface DiskStep extends Step {
  readonly migrateDisk: (dataDir: string) => Promise<void>;
}

export type MigrationStep = ObjectStep | StateStep | DiskStep;
