/**
 * Set-up of unit tests: properties get the same inputs in every run, so that a change is not blamed for a rare case that it
 * has not caused. `scripts/test --long` draws new ones each time.
 */
import fc from "fast-check";

if (process.env["BRAMBLE_TEST_LONG"] !== "1") fc.configureGlobal({ seed: 1 });
