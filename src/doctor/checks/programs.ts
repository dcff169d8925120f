/** Whether the programs that Bramble runs are installed, and of versions that are known to work. */
import type { HostFacts } from "../facts.ts";
import type { Finding } from "../finding.ts";
import { classifyVersion, type Program, programs } from "../programs.ts";

/** Programs that every board needs, but can start without. Other programs are checked elsewhere, or on first use. */
const neededByAll = ["conntrack", "iptables", "sysctl", "mount"];

export function checkPrograms({ installed }: HostFacts): readonly Finding[] {
  return programs.flatMap((program) => {
    const found = installed[program.name];
    if (found === undefined) return neededByAll.includes(program.name) ? [missingProgramFinding(program)] : [];
    return found.version === undefined ? [] : checkVersion(program, found.version);
  });
}

function missingProgramFinding({ name, debianPackage, use }: Program): Finding {
  return {
    check: "program-missing",
    severity: "warning",
    what: `${name} is missing`,
    why: `bramble needs it for ${use}`,
    fix: `apt-get install ${debianPackage}`,
  };
}

function checkVersion({ name, debianPackage, use, versions }: Program, version: string): readonly Finding[] {
  if (versions === undefined) return [];
  const check = "program-version";
  switch (classifyVersion(version, versions)) {
    case "tried":
      return [];
    case "older":
      return [
        {
          check,
          severity: "warning",
          what: `${name} ${version} is too old`,
          why: `bramble needs version ${versions.oldest} or newer for ${use}`,
          fix: `apt-get install ${debianPackage} from a current release of the distribution`,
        },
      ];
    case "newer":
      return [{ check, ...untestedVersionNote(name, version, versions.newestTried) }];
  }
}

/** The note for a program that is newer than any tested version. */
export function untestedVersionNote(name: string, version: string, newestTried: string): Omit<Finding, "check"> {
  return {
    severity: "note",
    what: `${name} ${version} is newer than any version that this bramble was tested with`,
    why: `it probably works; the newest tested version is ${newestTried}`,
    fix: `do nothing if everything works; otherwise upgrade bramble, or install ${name} ${newestTried}`,
  };
}
