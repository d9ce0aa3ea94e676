using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model;
using ActorBroker.Testing;
using ActorBroker.Tests.Cli;

namespace ActorBroker.Tests.Lag;

/// <summary>The steps that the tests of lag share.</summary>
internal static class LagCluster
{
    extension(TestKafka kafka)
    {
        public KafkaProducer Producer(string? transactionalId = null, string? user = null) => new(new ProducerOptions
        {
            BootstrapServers = kafka.BootstrapServers,
            Security = kafka.SecurityOf(user),
            TransactionalId = transactionalId,
            TransactionTimeoutMs = 600_000,
        });

        public async Task FillAsync(string topic, int count, int partition = 0, string? user = null)
        {
            await using var producer = kafka.Producer(user: user);
            await Task.WhenAll(Enumerable.Range(0, count).Select(async number =>
                await producer.ProduceAsync(new ProducerRecord(topic, null, $"record {number}") { Partition = partition })));
        }

        public async Task CommitAsync(string group, string topic, long offset, int partition = 0)
        {
            var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new(topic, partition)] = new(offset) };
            (await kafka.Admin.AlterGroupOffsetsAsync(group, offsets))[0].ThrowIfFailed();
        }

        /// <summary>Adds a member that never commits, and whose session outlasts the tests' steps of the clock.</summary>
        public async Task<KafkaConsumer> JoinAsync(string group, string topic, GroupProtocol protocol = GroupProtocol.Classic)
        {
            var consumer = new KafkaConsumer(new ConsumerOptions
            {
                BootstrapServers = kafka.BootstrapServers,
                GroupId = group,
                ClientId = "worker",
                EnableAutoCommit = false,
                GroupProtocol = protocol,
                SessionTimeoutMs = 600_000,
            });
            await consumer.SubscribeAsync(topic);
            await Eventually.Holds(async () =>
            {
                await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(20));
                return (await kafka.Admin.DescribeGroupsAsync([group]))[0] is { State: "Stable", Members: [{ Assignment.Count: > 0 }] };
            });

            // The coordinator's first measurement with the member.
            await kafka.Admin.Lag.DescribeAsync(group);
            return consumer;
        }

        public Task<CommandRun> RunAsync(params string[] arguments) =>
            CommandRun.Of([.. arguments, "--bootstrap-server", kafka.BootstrapServers]);

        public async Task<string> CheckAsync(CancellationToken cancellation = default)
        {
            var brokers = (await kafka.Admin.DescribeClusterAsync(cancellation)).Brokers;
            return string.Join('\n', await LagChecks.RunAsync(kafka.Admin, brokers, cancellation));
        }
    }
}
