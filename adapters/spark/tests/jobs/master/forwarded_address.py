"""Checks the fleet file of a driver whose advertised address belongs to another machine."""

from jobs.helpers import fleet_file, start_context

# No interface has this address, so it looks like another machine that forwards traffic to the driver. As a loopback
# address, it keeps all traffic on this machine.
sc = start_context(driver_host="127.0.0.9", driver_bindAddress="127.0.0.1", executor_instances=0, dynamicAllocation_enabled="true")
fleet = fleet_file(sc)
assert fleet["config"]["max_failures"] > 1_000_000, "failing queries must not exhaust the failure limit"
command = fleet["groups"]["executors"]["template"]["spec"]["containers"][0]["command"]
assert command[command.index("--hostname") + 1] == "127.0.0.1", command
assert "@127.0.0.9:" in command[command.index("--driver-url") + 1], command
print("executors listen on a local address")
sc.stop()
