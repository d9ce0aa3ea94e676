using System.Text.Json;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using ActorBroker.Client;
using ActorBroker.Services.Runtime.State;
using ActorBroker.Sql.Commands;
using ActorBroker.Streams;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Sql.Queries;

/// <summary>Writes failed records to the processing log, at a limited rate and without blocking a query. It is thread-safe.</summary>
internal sealed class SqlProcessingLogWriter(ServiceContext context, ILogger logger)
{
    private const int MaxMessageChars = 1000;

    private readonly Channel<byte[]> entries = Channel.CreateBounded<byte[]>(Math.Max(1, context.Options.Sql.ProcessingLogRate));
    private long dropped;

    /// <summary>Gets the number of entries that exceeded the rate, or could not be written.</summary>
    public long Dropped => Interlocked.Read(ref dropped);

    public static string Shorten(string message) => message.Length <= MaxMessageChars ? message : $"{message[..MaxMessageChars]}…";

    public void Write(string queryId, StreamErrorKind kind, Exception cause, ConsumeResult? record)
    {
        // A query that fails on the log's own entries must not feed itself.
        var options = context.Options.Sql;
        if (record?.Partition.Topic == options.ProcessingLogTopic || entries.Reader.Count >= options.ProcessingLogRate)
        {
            Interlocked.Increment(ref dropped);
            return;
        }

        var (type, field) = kind switch
        {
            StreamErrorKind.Deserialization => (0, "deserializationError"),
            StreamErrorKind.Processing => (1, "recordProcessingError"),
            _ => (2, "productionError"),
        };
        var error = new JsonObject
        {
            ["errorMessage"] = Shorten(cause.Message),
            ["topic"] = record?.Partition.Topic,
            ["partition"] = record?.Partition.Partition,
            ["offset"] = record?.Offset,
        };
        var entry = new JsonObject
        {
            ["level"] = "ERROR",
            ["logger"] = $"processing.{queryId}",
            ["time"] = context.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            ["message"] = new JsonObject { ["type"] = type, [field] = error },
        };
        if (!entries.Writer.TryWrite(JsonSerializer.SerializeToUtf8Bytes(entry)))
        {
            Interlocked.Increment(ref dropped);
        }
    }

    /// <summary>Creates the topic for a statement that names its stream before the first failure.</summary>
    public async Task PrepareAsync(Caller caller, string statement, CancellationToken cancellation)
    {
        var (options, topic) = (context.Options.Sql, context.Options.Sql.ProcessingLogTopic);
        if (options.ProcessingLogRate > 0 && statement.Contains(SqlProcessingLogStream.Name, StringComparison.OrdinalIgnoreCase)
            && context.FindTopic(topic) is null && caller.Allows(AclOperation.Read, AclResourceType.Topic, topic))
        {
            await CreateTopicAsync(cancellation);
            await context.WaitForTopicAsync(topic, cancellation);
        }
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        await entries.Reader.WaitToReadAsync(stopping);
        var self = context.Self;
        await using var producer = new KafkaProducer(
            new ProducerOptions { BootstrapServers = self.BootstrapServers, Connect = self.Connect, ClientId = SqlPeers.ClientId });
        try
        {
            while (await entries.Reader.WaitToReadAsync(stopping))
            {
                var batch = await entries.Reader.ReadAllAsync(stopping).Take(entries.Reader.Count).ToListAsync(stopping);
                await SendAsync(producer, batch, stopping);
                await Task.Delay(TimeSpan.FromSeconds(batch.Count) / context.Options.Sql.ProcessingLogRate, context.Time, stopping);
            }
        }
        finally
        {
            // Unsent entries must not delay a shutdown.
            await producer.CloseAsync(stopping);
        }
    }

    private async Task CreateTopicAsync(CancellationToken cancellation)
    {
        var options = context.Options.Sql;
        Dictionary<string, string?> configs = new()
        {
            ["cleanup.policy"] = "delete", ["retention.bytes"] = $"{128 << 20}", ["segment.bytes"] = $"{32 << 20}",
        };
        await context.CreateTopicAsync(options.ProcessingLogTopic, 1, options.ReplicationFactor, configs, cancellation);
    }

    private async Task SendAsync(KafkaProducer producer, List<byte[]> batch, CancellationToken stopping)
    {
        var topic = context.Options.Sql.ProcessingLogTopic;
        try
        {
            await CreateTopicAsync(stopping);
            await Task.WhenAll(batch.Select(entry => producer.ProduceAsync(new(topic, null, entry), stopping))).WaitAsync(stopping);
        }
        catch (KafkaException error)
        {
            Interlocked.Add(ref dropped, batch.Count);
            SqlServiceTrace.OperationFailed(logger, $"write to {topic}", error.Message);
            await Task.Delay(TimeSpan.FromMilliseconds(SqlPeers.TimeoutMs), context.Time, stopping);
        }
    }
}
