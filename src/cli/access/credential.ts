/** One row of `bramble access list`: a way into the fleet, and how to close it. */
export interface Credential {
  /** The kind and the name, such as `telemetry/kitchen`. */
  readonly id: string;
  readonly holder: string;
  readonly rights: string;
  /** RFC 3339. */
  readonly since?: string | undefined;
  /** RFC 3339; absent if it never expires. */
  readonly expires?: string | undefined;
  /** Whether this command runs with the credential. */
  readonly isCaller: boolean;
  /** Resolves with advice for the user, if there is any. */
  revoke(): Promise<string | undefined>;
}
