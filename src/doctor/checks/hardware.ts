/** Power supply, temperature, memory and entropy. */
import { hotCelsius } from "#lib/parts/hardware-faults.ts";
import type { HostFacts } from "../facts.ts";
import type { Finding } from "../finding.ts";

/** Bits of the Raspberry Pi firmware's throttling state. The same bits shifted by 16 mean "at some time since boot". */
const throttledFlags = { underVoltage: 0x1, frequencyCapped: 0x2, throttled: 0x4, softLimit: 0x8 };
const sinceBootShift = 16;
const mebibyte = 1_024 * 1_024;
/** The usable memory of a 512 MB board, after the firmware has taken its share. */
const memoryBytesMin = 384 * mebibyte;
/** Less entropy than this is reported. Kernels since 5.18 always report 256 bits. */
const entropyBitsMin = 128;

export function checkHardware(facts: HostFacts): readonly Finding[] {
  return [...checkPower(facts), ...checkHeat(facts), ...checkMemory(facts), ...checkEntropy(facts)];
}

function checkPower({
  power: { throttled = 0, isUnderVoltage = false, wasUnderVoltage },
}: HostFacts): readonly Finding[] {
  const isLow = isUnderVoltage || hasFlag(throttled, throttledFlags.underVoltage);
  const wasLow = wasUnderVoltage || hasFlag(throttled, throttledFlags.underVoltage << sinceBootShift);
  if (!isLow && !wasLow) return [];
  return [
    {
      check: "under-voltage",
      severity: isLow ? "error" : "warning",
      what: isLow
        ? "the supply voltage is too low"
        : "the supply voltage has been too low since the board was switched on",
      why: "the board slows down, and SD cards and disks lose writes, which damages data",
      fix: "use the board's own power supply and a short, thick cable; put disks on a powered hub; then reboot and run the doctor again",
    },
  ];
}

function checkHeat({ power: { throttled = 0, temperatureC } }: HostFacts): readonly Finding[] {
  const slowed = throttledFlags.frequencyCapped | throttledFlags.throttled | throttledFlags.softLimit;
  // Low voltage also throttles the board, but `checkPower` reports that.
  const isThrottled = (throttled & slowed) !== 0 && !hasFlag(throttled, throttledFlags.underVoltage);
  const isHot = temperatureC !== undefined && temperatureC >= hotCelsius;
  if (!isThrottled && !isHot) return [];
  const degrees = temperatureC === undefined ? "" : ` (${Math.round(temperatureC)} °C)`;
  return [
    {
      check: "heat",
      severity: "warning",
      what: isThrottled
        ? `the board is throttled because it is too hot${degrees}`
        : `the CPU is at ${Math.round(temperatureC ?? 0)} °C`,
      why: "a throttled board responds slowly, and constant heat shortens its life",
      fix: "add a heat sink or a fan, and let air circulate",
    },
  ];
}

function checkMemory({ system: { memoryBytes } }: HostFacts): readonly Finding[] {
  if (memoryBytes === undefined || memoryBytes >= memoryBytesMin) return [];
  return [
    {
      check: "memory",
      severity: "warning",
      what: `the board has ${Math.round(memoryBytes / mebibyte)} MiB of memory`,
      why: "the engine takes about 80 MB, bramble about the same (128 MB on a voter): little is left for pods",
      fix: "do not make it a voter, lower gpu_mem in /boot/firmware/config.txt, or use a board with 512 MB or more",
    },
  ];
}

function checkEntropy({ system: { entropyBits, hasRandomDevice } }: HostFacts): readonly Finding[] {
  if (entropyBits === undefined || entropyBits >= entropyBitsMin) return [];
  return [
    {
      check: "entropy",
      severity: "warning",
      what: `the kernel has only ${entropyBits} bits of entropy`,
      why: "creating keys at start may take minutes",
      fix: hasRandomDevice ? "apt-get install rng-tools5" : "apt-get install haveged",
    },
  ];
}

function hasFlag(flags: number, flag: number): boolean {
  return (flags & flag) !== 0;
}
