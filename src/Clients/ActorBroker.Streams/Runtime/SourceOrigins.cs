using System.Globalization;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams;

/// <summary>
/// Remembers the source partitions that an application first saw, which are the only ones that <c>auto.offset.reset=latest</c> skips.
/// They are stored in a topic, because a group loses its offsets with their topic. Thread-safe.
/// </summary>
internal sealed class SourceOrigins(string applicationId, StreamClientSettings settings, KafkaAdmin admin, ILogger log)
{
    /// <summary>The suffix lets the tools that reset an application delete it.</summary>
    private readonly string topic = $"{applicationId}-source-origins-changelog";
    private readonly Dictionary<string, Task<(Guid TopicId, int Partitions)>> origins = [];

    /// <summary>Returns a source as the application first saw it, and stores it if this is the first time.</summary>
    public Task<(Guid TopicId, int Partitions)> GetOrAddAsync(TopicDescription source, CancellationToken cancellation)
    {
        lock (origins)
        {
            if (!origins.TryGetValue(source.Name, out var origin) || origin is { IsCompleted: true, IsCompletedSuccessfully: false })
            {
                origin = origins[source.Name] = LoadAsync(source);
            }

            return origin.WaitAsync(cancellation);
        }
    }

    private async Task<(Guid, int)> LoadAsync(TopicDescription source)
    {
        // All tasks share this call, so none of them may cancel it.
        using var timeout = new CancellationTokenSource(settings.Common.ApiTimeoutMs);
        try
        {
            await CreateTopicAsync(timeout.Token).ConfigureAwait(false);
            if (await ReadAsync(source.Name, timeout.Token).ConfigureAwait(false) is { } stored)
            {
                return stored;
            }

            await WriteAsync(source, timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException error)
        {
            throw new KafkaException(ErrorCode.RequestTimedOut, $"topic {topic} is unavailable", error);
        }
        catch (KafkaException error) when (!error.IsRetriable)
        {
            StreamsTrace.OriginNotStored(log, source.Name, topic, error.Message);
        }

        return (source.TopicId, source.Partitions.Count);
    }

    private async Task CreateTopicAsync(CancellationToken cancellation)
    {
        if ((await admin.DescribeTopicsAsync([topic], cancellation).ConfigureAwait(false))[0].Error == ErrorCode.None)
        {
            return;
        }

        var wanted = new NewTopic(topic, 1, settings.ReplicationFactor)
        {
            Configs = new Dictionary<string, string?> { ["cleanup.policy"] = "compact" },
        };
        var result = (await admin.CreateTopicsAsync([wanted], cancellation: cancellation).ConfigureAwait(false))[0];
        KafkaException.ThrowIf(result.Error == ErrorCode.TopicAlreadyExists ? ErrorCode.None : result.Error, result.Message);
    }

    private async Task<(Guid, int)?> ReadAsync(string source, CancellationToken cancellation)
    {
        string? value = null;
        await TopicScan.ReadAsync(settings.Common, topic, Read, cancellation).ConfigureAwait(false);
        return value?.Split(' ') is [var first, var second] && Guid.TryParseExact(first, "N", out var id)
            && int.TryParse(second, CultureInfo.InvariantCulture, out var partitions)
                ? (id, partitions)
                : null;

        void Read(ConsumeResult record) => value = record.KeyText == source ? record.ValueText : value;
    }

    private async Task WriteAsync(TopicDescription source, CancellationToken cancellation)
    {
        var producer = new KafkaProducer(settings.ForProducer(null, null));
        await using (producer.ConfigureAwait(false))
        {
            var value = Encoding.UTF8.GetBytes($"{source.TopicId:N} {source.Partitions.Count}");
            await producer.ProduceAsync(new ProducerRecord(topic, Encoding.UTF8.GetBytes(source.Name), value), cancellation)
                .ConfigureAwait(false);
        }
    }
}
