# The parts of .ci/change and .ci/run, their order, and their time limits. Part NAME is the script .ci/parts/NAME.sh, and part
# SCRIPT/ARGUMENT passes an argument to the script. Make starts the parts in the order of these lists, so the longest come first.

# What the tests need.
assets := control_plane runtime spark_assets
# These parts hold Cargo's lock, so they run one after another.
compilation := binaries build clippy

# The tests that need no root, by area.
master := spark/master.test_spark.Short.test_an_unchanged_program_survives_the_loss_of_an_executor_and_of_evenkeel
spark := spark/allocator.test_policies spark/allocator.test_differential spark/allocator.test_memory \
  spark/allocator.test_guards.Allocator spark_unit $(master)
operator := suite/operator suite/operator.differential suite/manifests
kubernetes := $(addprefix suite/,rules_on_kube end_to_end obstacles conformance_kube fidelity deployment kube_server control_plane authority tools)
rust := tests $(operator) $(kubernetes) suite/dependencies
longest := spark/allocator.test_policies tests suite/operator suite/end_to_end suite/rules_on_kube python suite/conformance_kube
# These compare random sequences with a Deployment and the API server, or start many JVMs. They run with their area, and each night.
slow := suite/operator.differential suite/fidelity spark/allocator.test_differential spark/allocator.test_memory $(master)
change := $(filter-out $(slow),binaries control_plane spark_assets $(compilation) $(longest) $(rust) $(spark) lint)

# What .ci/run adds: the real node with the first of these Spark tests, and the README's demo.
spark_on_node := spark_on_node/allocator.test_cluster_mode.Short spark_on_node/allocator.test_scale_in.Short spark_rollback \
  spark_on_node/allocator.test_memory_on_node.OversizedTask.test_python_job_survives_a_killed_worker
run := binaries $(assets) $(compilation) suite/node $(firstword $(spark_on_node)) $(change) demo

# Selections from `tests`, which compile only what they need.
areas := area/core area/library area/cli area/docs
# These parts run only by name or with their area. .ci/nightly runs their tests.
on_request := $(slow) $(spark_on_node) browser dask_pods openapi rustdoc suite/chaos

groups := change run assets spark operator kubernetes node core library cli docs
parts := $(sort $(run) $(areas) $(on_request) python_exit)
.PHONY: $(groups) $(parts) list

change: $(change) python_exit
run: $(run) python_exit
assets: $(assets)
spark: $(spark)
operator: $(operator)
kubernetes: $(kubernetes)
node: suite/node dask_pods $(spark_on_node)
core library cli docs: %: area/%

# The runtime shares Go packages with the control plane, and concurrent builds would both compile them.
runtime: control_plane
build demo python: binaries
build: export SUITES := $(filter suite/%,$(run))
python_exit: python
$(operator) $(kubernetes) suite/chaos browser: binaries control_plane
suite/node dask_pods: binaries control_plane runtime
$(filter spark/%,$(parts)): binaries control_plane spark_assets
spark_unit: spark_assets
$(spark_on_node): binaries $(assets)

tier := $(filter change run,$(MAKECMDGOALS))
ifneq ($(tier),)
# A test that waits for Cargo's lock would occupy a job, and use up its time limit.
clippy: build
$(rust) suite/node demo: clippy
# The suites mostly wait, so this busy part runs beside them instead of beside the compiler.
python: clippy
# This test has a documented time limit, so it runs alone.
python_exit: $(foreach name,$(tier),$($(name)))
endif

# Compilation yields to the tests, which have timeouts, but only a little, because the Rust tests wait for it.
$(assets) $(compilation): private niceness := 3
$(assets) $(compilation): private minutes := 45
niceness := 0
minutes := 25

$(parts):
	@nice -n $(niceness) bash .ci/lib/run-part.sh $@ $(minutes)

list:
	@printf '%s\n' $(groups) $(parts)
