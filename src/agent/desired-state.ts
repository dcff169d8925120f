/** The board's desired state. Each part reads it here and subscribes to the changes that it needs. */
import type { BoardPolicyChange } from "#api/rules/network-policy/board-policies.ts";
import type { BoardServiceChange } from "#api/services/board-service.ts";
import { Feed, Latest } from "#lib/feed.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import type { FleetChange } from "#protocol/fleet-part.ts";
import type { SliceView } from "./slice/slice-view.ts";

export interface BoardSlice {
  /** False until the board has received its slice once, in this process or an earlier one. */
  readonly isKnown: boolean;
  readonly objects: readonly SliceObject[];
  readonly view: SliceView;
}

export class DesiredState {
  readonly slice: Latest<BoardSlice>;
  /** Whether the board is connected to a voter that has confirmed the slice. */
  readonly isInStep: Latest<boolean>;
  /** Sent when the board has received all Services and endpoints from its voter. May be sent repeatedly. */
  readonly fleetPartCurrent: Feed<void>;
  /**
   * Changes of this board's Services. The first contains all Services, and is sent once the engine has listed the pods.
   */
  readonly services: Feed<BoardServiceChange>;
  /** Changes of the NetworkPolicies for this board's pods. A new pod's policies are sent before it is connected. */
  readonly policies: Feed<BoardPolicyChange>;
  readonly #fleetPart: Feed<FleetChange>;
  #storedFleetPart: FleetChange;

  constructor(
    stored: { readonly slice: BoardSlice; readonly fleetPart: FleetChange },
    onError: (error: unknown) => void,
  ) {
    this.slice = new Latest(stored.slice, onError);
    this.isInStep = new Latest(false, onError);
    this.fleetPartCurrent = new Feed(onError);
    this.services = new Feed(onError);
    this.policies = new Feed(onError);
    this.#fleetPart = new Feed(onError);
    this.#storedFleetPart = stored.fleetPart;
  }

  /** Calls `subscriber` with the slice now, if it is loaded, and after each change. */
  followSlice(subscriber: (slice: BoardSlice) => void): void {
    this.slice.follow((slice) => {
      if (slice.isKnown) subscriber(slice);
    });
  }

  /** Calls `subscriber` with the stored Services and endpoints, then with each change. Call it before the link connects. */
  followFleetPart(subscriber: (change: FleetChange) => void): void {
    this.#fleetPart.subscribe(subscriber);
    subscriber(this.#storedFleetPart);
  }

  /** Frees the memory of the Services and endpoints that were loaded from disk. */
  releaseStoredFleetPart(): void {
    this.#storedFleetPart = { upserts: [], removes: [] };
  }

  changeFleetPart(change: FleetChange): void {
    this.#fleetPart.send(change);
  }
}
