import { systemNames } from "#test/lab/lab-systems.ts";

/** The first half of a test's loopback addresses, as `127.77`. Runs of one file with several systems' programs may overlap. */
export const loopbackNetwork = `127.${78 + systemNames.indexOf(process.env["BRAMBLE_TEST_SYSTEM"] ?? "")}`;
