/** The metrics of a voter. `docs/design/metrics.md` documents every name. */

import type { Counter, Histogram } from "@prometheus-io/client";
import type { Clock } from "#lib/clock.ts";
import { MetricRegistry } from "#lib/metrics.ts";
import type { Raft } from "#raft/raft.ts";
import type { Disk } from "./log/disk.ts";
import { MeasuredDisk } from "./log/measured-disk.ts";
import type { ReplicatedStore } from "./ports.ts";
import type { DriverCounts } from "./raft-driver.ts";

/** Histogram buckets in seconds, covering a fast SSD as well as a busy SD card. */
const durationBounds = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

const applying = () => "applying changes to the state";

export interface VoterMetrics extends DriverCounts {
  readonly role: Raft["role"];
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly logBytesWritten: number;
}

type MeteredVoter = ReplicatedStore & { readonly metrics: VoterMetrics };

export class VoterMeters {
  readonly disk: MeasuredDisk;
  readonly #registry: MetricRegistry;
  readonly #clock: Clock;
  readonly #commitSeconds: Histogram.Internal<string>;
  readonly #failed: Counter.Internal;
  readonly #leaderChanges: Counter.Internal;

  constructor(disk: Disk, clock: Clock, registry = new MetricRegistry()) {
    this.#registry = registry;
    this.#clock = clock;
    const writeSeconds = registry.histogram(
      "bramble_log_write_duration_seconds",
      "How long writes to the Raft log took to be durable.",
      durationBounds,
    );
    this.disk = new MeasuredDisk(disk, clock, writeSeconds);
    this.#commitSeconds = registry.histogram(
      "bramble_commit_duration_seconds",
      "How long writes through this voter took from their arrival to their outcome.",
      durationBounds,
    );
    this.#failed = registry.counter(
      "bramble_proposals_failed_total",
      "Writes through this voter that had no outcome: no leader, too many at once, or out of time.",
    );
    this.#leaderChanges = registry.counter(
      "bramble_raft_leader_changes_total",
      "Leader changes that this voter has seen.",
    );
  }

  /** Reports that the rest of this turn probably belongs to an entry: its watchers run next. */
  noteApplied(): void {
    this.#registry.work?.note(applying);
  }

  /** Measures one write through this voter. */
  async measureCommit<T>(outcome: Promise<T>): Promise<T> {
    const startMs = this.#clock.monotonicMs();
    try {
      const result = await outcome;
      this.#commitSeconds.observe((this.#clock.monotonicMs() - startMs) / 1_000);
      return result;
    } catch (error) {
      this.#failed.inc();
      throw error;
    }
  }

  watch(voter: MeteredVoter): void {
    let known: string | undefined;
    voter.onLeadership((leadership) => {
      const leader = leadership.role === "leader" ? voter.self : leadership.leader?.id;
      if (leader === undefined || leader === known) return;
      known = leader;
      this.#leaderChanges.inc();
    });
    this.#registerRaftMetrics(voter);
    this.#registerDiskMetrics(voter);
  }

  #registerRaftMetrics(voter: MeteredVoter): void {
    const registry = this.#registry;
    registry.collect("bramble_raft_term", "The term this voter is in.", () => voter.metrics.term);
    registry.collect("bramble_raft_is_leader", "1 where this voter leads.", () =>
      voter.leadership.role === "leader" ? 1 : 0,
    );
    registry.collect(
      "bramble_raft_commit_index",
      "The last entry known to be committed.",
      () => voter.metrics.commitIndex,
    );
    registry.collect("bramble_raft_applied_lag_entries", "Entries that are committed and not yet applied here.", () => {
      const { commitIndex, appliedIndex } = voter.metrics;
      return commitIndex - appliedIndex;
    });
    registry.collect(
      "bramble_store_revision",
      "The revision that this voter's state is at.",
      () => voter.reader.revision,
    );
  }

  #registerDiskMetrics(voter: MeteredVoter): void {
    const registry = this.#registry;
    registry.collect("bramble_log_bytes", "Size of the Raft log on the disk.", () => this.disk.bytes);
    registry.collect("bramble_log_segments", "Files of the Raft log.", () => this.disk.segments);
    registry.collect("bramble_log_written_bytes_total", "Bytes written to the Raft log since the start.", () => {
      return voter.metrics.logBytesWritten;
    });
    registry.collect("bramble_checkpoints_total", "Checkpoints of the state since the start.", () => {
      return voter.metrics.checkpoints;
    });
    const directions = [
      ["sent", () => voter.metrics.snapshotsSent, () => voter.metrics.snapshotSentBytes],
      ["installed", () => voter.metrics.snapshotsInstalled, () => voter.metrics.snapshotInstalledBytes],
    ] as const;
    for (const [direction, count, bytes] of directions) {
      registry.collect("bramble_snapshots_total", "Snapshots of the whole state since the start.", count, {
        direction,
      });
      registry.collect("bramble_snapshot_bytes", "Size of the last snapshot, 0 for none.", bytes, { direction });
    }
  }
}
