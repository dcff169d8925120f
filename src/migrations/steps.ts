import type { MigrationStep } from "./step.ts";
import { upgradeBoardReasons } from "./steps/upgrade-board-reasons.ts";

/** All steps, in the order in which they run. */
export const steps: readonly MigrationStep[] = [upgradeBoardReasons];
