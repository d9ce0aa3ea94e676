using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Streams;

/// <summary>Makes the topics that belong to applications of Kafka Streams. Nobody waits for them: members ask again, and are told for a while what went wrong.</summary>
public sealed class ApplicationTopics(Broker broker)
{
    private readonly ConcurrentDictionary<string, bool> underWay = new();
    private readonly ConcurrentDictionary<string, (string Message, long UntilMs)> failures = new();

    /// <summary>Begins to make the topics that are not being made already.</summary>
    /// <param name="rememberMs">How long a failure is told.</param>
    public void Begin(IEnumerable<StreamsTopic> topics, int rememberMs) => Begin(topics, rememberMs, null);

    /// <summary>Starts to create the topics, within the quotas and limits of a client.</summary>
    internal void Begin(IEnumerable<StreamsTopic> topics, int rememberMs, MutatingClient? client)
    {
        NewTopic[] fresh = [.. topics.Where(topic => underWay.TryAdd(topic.Name, true)).Select(ToNewTopic)];
        if (fresh.Length > 0)
        {
            _ = MakeAsync(fresh, rememberMs, client);
        }
    }

    /// <summary>Why topics could not be made, for people; null when nothing is known against them.</summary>
    public string? ProblemOf(IEnumerable<StreamsTopic> topics)
    {
        var nowMs = broker.WallClockMs();
        string[] problems = [.. topics.Where(topic => failures.TryGetValue(topic.Name, out var failure) && failure.UntilMs > nowMs).Select(topic => $"{topic.Name} ({failures[topic.Name].Message})")];
        return problems.Length == 0 ? null : string.Join(", ", problems);
    }

    private static NewTopic ToNewTopic(StreamsTopic topic) => new(
        topic.Name, TopicId.NewRandom(), topic.Partitions, topic.ReplicationFactor == 0 ? (short)-1 : topic.ReplicationFactor, ImmutableSortedDictionary<int, ImmutableArray<NodeId>>.Empty,
        topic.Configs.GroupBy(static config => config.Key).ToImmutableSortedDictionary(static config => config.Key, static config => (string?)config.Last().Value));

    /// <summary>Asking the controller does not throw.</summary>
    private async Task MakeAsync(NewTopic[] topics, int rememberMs, MutatingClient? client)
    {
        var command = new CreateTopics([.. topics], ValidateOnly: false) { Client = client };
        var answer = await broker.AskController<CreateTopicsReply>(command).ConfigureAwait(false);
        var untilMs = broker.WallClockMs() + rememberMs;
        foreach (var topic in topics)
        {
            var verdict = answer.Reply?.Topics.FirstOrDefault(made => made.Name == topic.Name)?.Verdict;
            var message = answer.Reply is null ? answer.Message ?? answer.Error.Message()
                : verdict is not { IsOk: false, Error: not MetadataError.TopicAlreadyExists } refusal ? null
                : refusal.Message ?? refusal.ToErrorCode().Message();
            if (message is null)
            {
                failures.TryRemove(topic.Name, out _);
            }
            else
            {
                failures[topic.Name] = (message, untilMs);
            }

            underWay.TryRemove(topic.Name, out _);
        }
    }
}
