/** The actions behind `bramble card`, which work on every laptop and without root. */

import type { OwnerKey } from "#capabilities/upgrades/contract/owner-key.ts";
import type { LaptopRequest } from "#protocol/first-sign-in.ts";
import type { CheckedFile } from "./install-release.ts";
import type { LaptopActions } from "./laptop-actions.ts";
import type { Card, CardFile } from "./plan-card.ts";

/** The content of the card's install folder. */
export interface Installer {
  readonly release: readonly CheckedFile[];
  readonly firstBootScript: string;
}

export interface SignedIn {
  readonly fleet: string;
  /** The path of the new kubeconfig. */
  readonly kubeconfig: string;
  /** The key that was given with the request, for the fleet to trust. */
  readonly ownerKey?: OwnerKey | undefined;
}

export interface SignInRequest {
  readonly laptop: LaptopRequest;
  /** Whether this laptop had made the request before, for this card or another. */
  readonly isReused: boolean;
}

/** Each action throws `UsageError` for a problem that the user can solve. */
export interface CardActions extends Pick<LaptopActions, "openInstallRelease" | "ensureOwnerKey" | "findKnownFleets"> {
  readCard(path: string): Promise<Card>;
  /** Throws if the partition is too small for these files. */
  requireCardSpace(path: string, release: readonly CheckedFile[]): Promise<void>;
  /** Writes the files and the installer to the card, and resolves when they are flushed. */
  writeCard(path: string, files: readonly CardFile[], installer?: Installer): Promise<void>;
  /** Creates this laptop's key and certificate request for a future fleet, or returns the earlier request. */
  requestSignIn(fleet: string, ownerKey: OwnerKey | undefined): Promise<SignInRequest>;
  /** Gets this laptop's certificate and saves a kubeconfig. Throws `FleetUnreachableError` if the server is down. */
  completeSignIn(server: string): Promise<SignedIn>;
}
