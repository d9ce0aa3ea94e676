using System.Threading.Channels;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Queues.Clients;

/// <param name="Preparation">What must complete before the message is written; null for nothing.</param>
internal readonly record struct TopicWrite(QueueMessage Message, Publication Publication, Task? Preparation);

/// <summary>Writes routed messages to Kafka topics, with a producer for each topic and user. This class is thread-safe.</summary>
internal sealed class TopicWriters(ServiceContext context)
{
    private const int IdleMs = 300_000;

    private readonly Dictionary<(string Topic, StoredUser User), Channel<TopicWrite>> writers = [];

    public void Write(string topic, StoredUser? user, TopicWrite write)
    {
        if (user is null)
        {
            write.Publication.Complete(PublishOutcome.Failed, $"no user is known who may write to topic {topic}");
            return;
        }

        lock (writers)
        {
            if (!writers.TryGetValue((topic, user), out var writer))
            {
                writers[(topic, user)] = writer = Channel.CreateUnbounded<TopicWrite>(new() { SingleReader = true });
                _ = Task.Run(() => RunAsync(topic, user, writer.Reader));
            }

            writer.Writer.TryWrite(write);
        }
    }

    private static void Complete(Publication publication, string topic, Exception? error) => publication.Complete(
        error switch
        {
            null => PublishOutcome.Stored,
            KafkaException { IsRetriable: false } => PublishOutcome.Failed,
            _ => PublishOutcome.Unknown,
        },
        error is null ? null : $"failed to write to topic {topic}: {error.Message}");

    private async Task RunAsync(string topic, StoredUser user, ChannelReader<TopicWrite> messages)
    {
        var caller = context.CreateCaller(user.ToIdentity(), null);
        var (maxBytes, timeoutMs) = (context.Options.Queues.MaxMessageBytes + (2 << 20), context.Options.Queues.RequestTimeoutMs);
        var producer = new KafkaProducer(new ProducerOptions
        {
            BootstrapServers = caller.BootstrapServers,
            Connect = caller.Connect,
            ClientId = CallerIdentity.RoutingClientId,
            AllowAutoCreateTopics = false,
            LingerMs = 0,
            BatchSizeBytes = 256 * 1024,
            MaxRequestBytes = maxBytes,
            BufferMemoryBytes = 2L * maxBytes,
            MaxBlockMs = timeoutMs,
            RequestTimeoutMs = timeoutMs,
            DeliveryTimeoutMs = 2 * timeoutMs,
        });
        await using (caller.ConfigureAwait(false))
        await using (producer.ConfigureAwait(false))
        {
            do
            {
                while (messages.TryRead(out var next))
                {
                    await WriteAsync(producer, topic, next).ConfigureAwait(false);
                }

                using var idle = context.Time.Timeout(IdleMs, context.Stopping);
                await ((Task)messages.WaitToReadAsync(idle.Token).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            while (!TryRetire(topic, user, messages));
        }
    }

    private async ValueTask WriteAsync(KafkaProducer producer, string topic, TopicWrite write)
    {
        var (message, publication, preparation) = write;

        // The producer would wait for the topic, once for each message.
        if (context.FindTopic(topic) is null)
        {
            publication.Complete(PublishOutcome.Failed, $"failed to write to topic {topic}: it does not exist");
            return;
        }

        try
        {
            await (preparation ?? Task.CompletedTask).ConfigureAwait(false);
            var key = message.RoutingKey is "" ? default(ReadOnlyMemory<byte>?) : RawText.Encode(message.RoutingKey);
            var record = new ProducerRecord(topic, key, message.Body, Headers: MessageEncoder.HeadersOf(message with { HiddenKeys = [] }));
            await producer.EnqueueAsync(record, report => Complete(publication, topic, report.Error), context.Stopping)
                .ConfigureAwait(false);
        }
        catch (Exception error)
        {
            Complete(publication, topic, error);
        }
    }

    private bool TryRetire(string topic, StoredUser user, ChannelReader<TopicWrite> messages)
    {
        lock (writers)
        {
            return !messages.TryPeek(out _) && writers.Remove((topic, user));
        }
    }
}
