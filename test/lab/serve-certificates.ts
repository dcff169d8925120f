/**
 * `node serve-certificates.ts ADDRESS BOARD FILE`: a certificate authority for the sites of a session, which finds every host
 * at the board. The file gets the ConfigMap that describes it to the fleet. Ends when it is killed.
 */
import { renameSync, writeFileSync } from "node:fs";
import { TestAuthority } from "#test/support/capabilities/ingress/linux/test-authority.ts";
import { TestNames } from "#test/support/capabilities/ingress/linux/test-names.ts";

const [address = "", board = "", file = ""] = process.argv.slice(2);
const names = await TestNames.start(address, board);
const authority = await TestAuthority.start({ address, names: names.address });
const data = {
  directory: authority.directory,
  email: "me@example.org",
  "terms-agreed": "true",
  "ca-bundle": authority.caBundle,
};
const metadata = { name: "own-authority", namespace: "kube-system" };
writeFileSync(`${file}.part`, JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata, data }));
renameSync(`${file}.part`, file);
for (const signal of ["SIGTERM", "SIGINT"] as const)
  process.once(signal, () => authority[Symbol.asyncDispose]().then(() => process.exit()));
