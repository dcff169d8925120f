/** Whether there is enough space, on durable media. */
import { wornPercent } from "#lib/parts/hardware-faults.ts";
import type { HostFacts, Medium, StorageFacts } from "../facts.ts";
import type { Finding } from "../finding.ts";

const mebibyte = 1_024 * 1_024;
/** The free space needed for a Raft log, the state and a checkpoint. */
const dataFreeBytesMin = 256 * mebibyte;
/** The free space needed for a few images. */
const imagesFreeBytesMin = 1_024 * mebibyte;

const journalInMemory: Finding = {
  check: "journal-in-memory",
  severity: "note",
  what: "the system's journal is in memory, as is usual on Raspberry Pi OS",
  why: "that spares the card, but journalctl shows nothing from before the last boot",
  fix: "run bramble report before a reboot; to keep the journal, put Storage=persistent under [Journal] in /etc/systemd/journald.conf.d/zz-keep.conf, and reboot",
};

export function checkStorage({ storage, swaps, isJournalInMemory }: HostFacts): readonly Finding[] {
  const [data] = storage;
  return [
    ...storage.flatMap((place) =>
      // If images share the data directory's file system, only their free space is checked, to avoid duplicates.
      place !== data && place.mountPoint === data?.mountPoint ? checkSpace(place) : checkFileSystem(place),
    ),
    ...checkSwap(swaps),
    ...(isJournalInMemory ? [journalInMemory] : []),
  ];
}

function checkFileSystem(facts: StorageFacts): readonly Finding[] {
  const { path, purpose, isReadOnly, medium, fileSystem, device } = facts;
  const kept = purpose === "data" ? "the fleet's state, the board's keys and its pods' volumes" : "images";
  if (isReadOnly) {
    return [
      {
        check: "read-only",
        severity: "error",
        what: `${path} cannot be written: its file system is mounted read-only`,
        why: "the kernel does this when an SD card fails; if the root is read-only on purpose, the data needs its own partition",
        fix: `dmesg | grep -i ${device ?? "error"} shows the cause; then mount -o remount,rw, replace the card, or use a --data-dir on another file system`,
      },
    ];
  }
  if (medium === "memory") {
    return [
      {
        check: "data-in-memory",
        severity: purpose === "data" ? "error" : "note",
        what: `${path} is on ${fileSystem}, in memory`,
        why: `${kept} would be lost at a reboot`,
        fix: "mount a disk there, or choose another --data-dir",
      },
    ];
  }
  return [...checkSpace(facts), ...checkMedium(facts)];
}

function checkSpace({ path, purpose, freeBytes }: StorageFacts): readonly Finding[] {
  const freeBytesMin = purpose === "data" ? dataFreeBytesMin : imagesFreeBytesMin;
  if (freeBytes === undefined || freeBytes >= freeBytesMin) return [];
  return [
    {
      check: "free-space",
      severity: purpose === "data" ? "error" : "warning",
      what: `${path} has ${Math.floor(freeBytes / mebibyte)} MiB left`,
      why:
        purpose === "data"
          ? "a voter with a full disk accepts no writes, and a board cannot save its desired state"
          : "there is no space for images of new pods",
      fix: "docker system prune --all, or the same with podman, removes images that no container uses; apt-get clean, journalctl --vacuum-size=50M",
    },
  ];
}

function checkMedium({ path, purpose, medium, fileSystem, device, lifeUsedPercent }: StorageFacts): readonly Finding[] {
  if (lifeUsedPercent !== undefined && lifeUsedPercent >= wornPercent) {
    return [
      {
        check: "worn-flash",
        severity: lifeUsedPercent > 100 ? "error" : "warning",
        what: `the disk ${device ?? ""} under ${path} has used ${lifeUsedPercent > 100 ? "more than all" : `${lifeUsedPercent} %`} of its life`,
        why: "it will soon reject or lose writes",
        fix: "take a snapshot (bramble snapshot save), and move the board to a new disk before it fails",
      },
    ];
  }
  if (purpose !== "data") return [];
  if (medium === "network") {
    const what = `${path} is on ${fileSystem}, a file system of another machine`;
    const why = "acknowledged writes must be on this board's own disk, and pods must run without the network";
    return [{ check: "network-disk", severity: "warning", what, why, fix: "choose a local --data-dir" }];
  }
  if (["vfat", "exfat", "ntfs", "ntfs3", "fuseblk"].includes(fileSystem)) {
    const what = `${path} is on ${fileSystem}`;
    const why = "it stores neither file permissions nor links: every user can read the keys, and volumes break";
    return [{ check: "file-system", severity: "error", what, why, fix: "use ext4, or another --data-dir" }];
  }
  if (medium !== "sd") return [];
  return [
    {
      check: "sd-card",
      severity: "note",
      what: `${path} is on an SD card`,
      why: "an idle fleet writes nothing to it, but images, logs and volumes do, and cards die without a warning",
      fix: "for a voter prefer an SSD or NVMe; otherwise a card sold for high endurance, and a spare board among the voters",
    },
  ];
}

function checkSwap(swaps: HostFacts["swaps"]): readonly Finding[] {
  const worn: readonly Medium[] = ["sd", "emmc"];
  const onFlash = swaps.filter(({ medium }) => worn.includes(medium));
  if (onFlash.length === 0) return [];
  const paths = onFlash.map(({ path }) => path).join(", ");
  return [
    {
      check: "swap-on-flash",
      severity: "warning",
      what: `swap is on flash: ${paths}`,
      why: "a board that is short of memory writes to swap constantly, which slows it down and wears out a card within weeks",
      fix: onFlash.some(({ path }) => path === "/var/swap")
        ? "set Mechanism=zram under [Main] in /etc/rpi/swap.conf, and reboot; on a Raspberry Pi OS without that file: systemctl disable --now dphys-swapfile"
        : `swapoff ${paths}, and remove it from /etc/fstab; for swap in compressed memory: apt-get install zram-tools`,
    },
  ];
}
