/**
 * `node serve-sign-in.ts ADDRESS DIRECTORY`: a single sign-on for the people of a session. The directory gets `settings`,
 * which name the provider to the fleet, `credential`, which a plugin hands to kubectl, and last `anna`, her token.
 */
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SignInProvider } from "#test/support/sign-in-provider.ts";

const [address = "", directory = ""] = process.argv.slice(2);
const people = [{ sub: "anna", groups: ["operators"] }];
const provider = await SignInProvider.open({ address, people });
const settings = {
  apiVersion: "apiserver.config.k8s.io/v1",
  kind: "AuthenticationConfiguration",
  jwt: [
    {
      issuer: { url: provider.issuer, certificateAuthority: provider.caPem, audiences: ["kubernetes"] },
      claimMappings: { username: { claim: "sub", prefix: "" }, groups: { claim: "groups", prefix: "sso:" } },
    },
  ],
};
mkdirSync(directory, { recursive: true });
writeFileSync(join(directory, "settings"), JSON.stringify(settings));
const token = await provider.signIn("anna");
const credential = { apiVersion: "client.authentication.k8s.io/v1beta1", kind: "ExecCredential", status: { token } };
writeFileSync(join(directory, "credential"), JSON.stringify(credential));
writeFileSync(join(directory, "token"), token);
renameSync(join(directory, "token"), join(directory, "anna"));
