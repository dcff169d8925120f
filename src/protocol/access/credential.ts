/** One row of `bramble access list`: a credential for the fleet, with a function to revoke it. */
import type { HeldRole } from "./bindings.ts";

export interface Credential {
  /** The kind and the name, such as `telemetry/kitchen`. */
  readonly id: string;
  readonly holder: string;
  readonly rights: string;
  /** The roles that `rights` lists; absent if the rights do not come from bindings. */
  readonly roles?: readonly HeldRole[];
  /** When the credential was issued, in RFC 3339. */
  readonly since?: string | undefined;
  /** When the credential expires, in RFC 3339; absent if it never does. */
  readonly expires?: string | undefined;
  /** Whether its holder can renew it, also after it has expired. Only a revocation ends such a credential. */
  readonly renews?: boolean | undefined;
  /** Whether it is a grant that a rekey or a restore has ended. */
  readonly hasEnded?: boolean;
  /** Whether this command runs with the credential. */
  readonly isCaller: boolean;
  /** Revokes the credential. Resolves with advice for the user, if there is any. */
  revoke(): Promise<string | undefined>;
}
