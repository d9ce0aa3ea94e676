"""The comparison with Apache Kafka that benchmarks/report runs, and the page that it writes."""
