"""The loads of benchmarks/resilience/long-run. Each call of a load does a short piece of work, and raises if its result is wrong."""
