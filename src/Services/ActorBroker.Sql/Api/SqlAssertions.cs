using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;

namespace ActorBroker.Sql.Api;

/// <summary>Executes ASSERT, which waits until a topic or schema exists, or does not exist.</summary>
internal sealed class SqlAssertions(SqlApiSession session)
{
    private const string Partitions = "PARTITIONS";
    private const string Replicas = "REPLICAS";

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    public async Task<SqlEntity> AssertAsync(AssertTopicStatement assertion)
    {
        var expected = assertion.Properties.ToDictionary(static property => property.Name, CountOf);
        session.Caller.Demand(AclOperation.Describe, AclResourceType.Topic, assertion.Topic);
        await PollAsync(assertion.Timeout, async () =>
        {
            var topics = await session.Caller.Admin.ListTopicsAsync(includeInternal: true, session.Cancellation);
            var topic = topics.FirstOrDefault(known => known.Name == assertion.Topic);
            return topic is not null && assertion.Exists
                ? FindMismatch(topic, expected)
                : CheckExistence($"the topic {assertion.Topic}", topic is not null, assertion.Exists);
        });
        return new("assert_topic", new { topicName = assertion.Topic, exists = assertion.Exists })
        {
            Warning = assertion.Exists || expected.Count == 0 ? null : "WITH has no effect in ASSERT NOT EXISTS.",
        };
    }

    public async Task<SqlEntity> AssertAsync(AssertSchemaStatement assertion)
    {
        var (subject, id) = (assertion.Subject, assertion.Id);
        var name = (subject, id) switch
        {
            (null, null) => throw new SqlException("ASSERT SCHEMA needs a SUBJECT, an ID or both.", assertion.Span),
            (null, _) => $"schema {id}",
            (_, null) => $"the subject {subject}",
            _ => $"schema {id} of the subject {subject}",
        };
        await PollAsync(assertion.Timeout, async () => CheckExistence(name, await SchemaExistsAsync(assertion), assertion.Exists));
        return new("assert_schema", new { subject, id, exists = assertion.Exists });
    }

    private static int CountOf(WithProperty property) =>
        property.Name is Partitions or Replicas && int.TryParse(property.ValueText, CultureInfo.InvariantCulture, out var count)
            ? count
            : throw new SqlException($"ASSERT TOPIC can check only {Partitions} and {Replicas}, which are integers.", property.Span);

    private static string? CheckExistence(string name, bool exists, bool expected) =>
        exists == expected ? null : $"{name} {(exists ? "exists" : "does not exist")}";

    private static string? FindMismatch(TopicDescription topic, Dictionary<string, int> expected) => (
        from count in expected
        let actual = count.Key == Replicas && topic.Partitions is [var first, ..] ? first.Replicas.Count : topic.Partitions.Count
        where actual != count.Value
        select $"the topic {topic.Name} has {count.Key}={actual}, not {count.Value}").FirstOrDefault();

    private async Task<bool> SchemaExistsAsync(AssertSchemaStatement assertion)
    {
        var registry = await session.Server.Context.GetRegistryAsync(session.Cancellation)
            ?? throw new SqlException("The schema registry is disabled. Set registry.enabled = true.", assertion.Span);
        try
        {
            var versions = await registry.ListVersionsAsync(session.Caller, assertion.Subject, session.Cancellation);
            return versions.Any(version => !version.Deleted && (assertion.Id is null || version.Id == assertion.Id));
        }
        catch (ServiceException problem) when (problem.Status == 404)
        {
            return false;
        }
    }

    /// <param name="check">Returns why the assertion does not hold, or null if it holds.</param>
    private async Task PollAsync(TimeSpan? timeout, Func<Task<string?>> check)
    {
        var started = session.Server.Context.Time.GetTimestamp();
        while (await check() is { } failure)
        {
            if (session.Server.Context.Time.GetElapsedTime(started) >= (timeout ?? DefaultTimeout))
            {
                throw new ServiceException(417, "ASSERTION_FAILED", $"Assertion failed: {failure}.");
            }

            await Task.Delay(PollInterval, session.Server.Context.Time, session.Cancellation);
        }
    }
}
