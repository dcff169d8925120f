# Chooses the slot to boot, and counts the tries of a new system (docs/design/system-slots.md). U-Boot runs it as boot.scr,
# with devtype and devnum set to the disk that it was found on. No upgrade replaces this script. Numbers are hexadecimal.

# Not kernel_addr_r: on a Raspberry Pi, Debian's kernel nearly reaches from there to this script.
setexpr counter_at ${ramdisk_addr_r} + 0
setexpr scratch_at ${ramdisk_addr_r} + 100000
setexpr kernel_at ${ramdisk_addr_r} + 400000
setexpr kernel_at ${kernel_at} / 200000
setexpr kernel_at ${kernel_at} * 200000
setexpr initrd_at ${kernel_at} + 6000000

# The first copy of the counter with a valid checksum is used.
setenv read_counter '${devtype} read ${counter_at} ${used} 8 && env import -c ${counter_at} 1000 bramble_slot bramble_trial bramble_tries'
setenv used 2000
setenv spare 4000
if run read_counter; then
  true
else
  setenv used 4000
  setenv spare 2000
  if run read_counter; then
    true
  else
    echo "bramble: no counter, as on a new card"
    setenv spare
    setenv bramble_slot A
    setenv bramble_trial none
  fi
fi

if env exists spare; then
  if ${devtype} read ${scratch_at} ${spare} 8 && cmp.b ${counter_at} ${scratch_at} 1000; then
    true
  else
    echo "bramble: repairing a copy of the counter"
    ${devtype} write ${counter_at} ${spare} 8
  fi
fi

if test "${bramble_slot}" = B; then setenv other A; else setenv other B; fi

# A Raspberry Pi's firmware passes its own arguments and those of cmdline.txt in the device tree.
setenv firmware_args
fdt addr ${fdt_addr}
fdt get value firmware_args /chosen bootargs

# Returns only if the slot cannot be loaded.
setenv boot_slot 'if test ${slot} = A; then setenv part 2; else setenv part 3; fi;
  echo "bramble: booting slot ${slot} ${trial_args}";
  load ${devtype} ${devnum}:${part} ${scratch_at} /boot/bramble/args.env &&
  env import -t ${scratch_at} ${filesize} slot_args &&
  setenv bootargs "${firmware_args} ${slot_args} rauc.slot=${slot} ${trial_args}" &&
  load ${devtype} ${devnum}:${part} ${kernel_at} /boot/bramble/kernel.img &&
  load ${devtype} ${devnum}:${part} ${initrd_at} /boot/bramble/initrd.img &&
  booti ${kernel_at} ${initrd_at}:${filesize} ${fdt_addr}'

if test "${bramble_trial}" = open && test "${bramble_tries}" != 0; then
  setexpr bramble_tries ${bramble_tries} - 1
  env export -c -s 1000 ${counter_at} bramble_slot bramble_trial bramble_tries
  # The copy in use is written last, so that a power cut leaves a valid one. A try that is not counted is not made.
  ${devtype} write ${counter_at} ${spare} 8
  if ${devtype} write ${counter_at} ${used} 8; then
    setenv slot ${other}
    setenv trial_args bramble.trial
    run boot_slot
    reset
  fi
fi

setenv trial_args
setenv slot ${bramble_slot}
run boot_slot
# Any system is better than none.
setenv slot ${other}
run boot_slot
sleep 10
reset
