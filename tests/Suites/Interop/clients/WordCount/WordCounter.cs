using Confluent.Kafka;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Stream;
using Streamiz.Kafka.Net.Table;

/// <summary>The application that is killed: from lines to a running count of each word.</summary>
internal static class WordCounter
{
    public static async Task RunAsync(string name, string input, string output, int replication, string stateDirectory)
    {
        var connect = new ClientConfig(Checks.Connect());
        var config = new StreamConfig<StringSerDes, StringSerDes>
        {
            ApplicationId = name, BootstrapServers = connect.BootstrapServers, ReplicationFactor = replication, StateDir = stateDirectory, AutoOffsetReset = AutoOffsetReset.Earliest,
            Guarantee = ProcessingGuarantee.EXACTLY_ONCE, SessionTimeoutMs = 6000, HeartbeatIntervalMs = 1000,
            // What a killed one leaves open ends after this time, since the next one has another transactional id.
            TransactionTimeoutMs = 10_000,
        };
        if (connect.SecurityProtocol is not null)
        {
            (config.SecurityProtocol, config.SslCaLocation) = (connect.SecurityProtocol, connect.SslCaLocation);
            (config.SaslMechanism, config.SaslUsername, config.SaslPassword) = (connect.SaslMechanism, connect.SaslUsername, connect.SaslPassword);
        }

        var builder = new StreamBuilder();
        builder.Stream<string, string>(input).FlatMapValues((line, _) => line.Split(' ')).GroupBy((_, word, _) => word)
            .Count(InMemory.As<string, long>("counts").WithValueSerdes<Int64SerDes>()).ToStream().MapValues((count, _) => $"{count}").To<StringSerDes, StringSerDes>(output);
        using var stream = new KafkaStream(builder.Build(), config);
        await stream.StartAsync();
        await Task.Delay(Timeout.Infinite);
    }
}
