import type { MigrationStep } from "./step.ts";

/** All steps, in the order in which they run. */
export const steps: readonly MigrationStep[] = [];
