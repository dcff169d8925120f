/**
 * Set-up of unit tests: properties get the same inputs in every run, so that a change is not blamed for a rare case that it
 * has not caused. `scripts/test --long` draws new ones each time. A failure prints the seed.
 */
import * as fc from "fast-check";
import { testSeed } from "./test-random.ts";

fc.configureGlobal({ seed: testSeed(1) });
