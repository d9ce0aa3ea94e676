using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Cli.Cluster;

/// <summary><c>quorum</c>: which controllers vote on the metadata. One change at a time; each answers when it is committed.</summary>
internal sealed class QuorumCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<int?> add = CommonOptions.Number("--add", "Gives this controller node a vote. All nodes must have it in actorbroker.cluster.voters already.");
    private readonly Option<int?> remove = CommonOptions.Number("--remove", "Takes this controller node's vote away. Take it from actorbroker.cluster.voters on all nodes afterwards.");

    private readonly Option<bool> describe = CommonOptions.Flag("--describe", "Shows the quorum; what happens without --add and --remove.");
    private readonly Option<bool> status = CommonOptions.Flag("--status", "Shows it as a whole.");
    private readonly Option<bool> replication = CommonOptions.Flag("--replication", "Shows it node by node, with what each lacks.");

    public static Command Build(CommandContext context)
    {
        var self = new QuorumCommand(context);
        var command = new Command("quorum", "Shows which nodes keep the metadata journal, and gives and takes votes.")
        {
            self.add, self.remove, self.describe, self.status, self.replication, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var (added, removed) = (arguments.GetValue(add), arguments.GetValue(remove));
        if (added is not null && removed is not null)
        {
            throw CommandException.Usage("--add and --remove are two steps: do one, then the other.");
        }

        await using var admin = access.Admin(arguments);
        var quorum = await admin.DescribeQuorumAsync(cancellation);
        if (added is { } newcomer)
        {
            await admin.AddVoterAsync(Find(quorum.Observers, newcomer, quorum.Voters.Any(one => one.NodeId == newcomer) ? "votes already." : "keeps no copy of the journal: start it as a controller, with itself among actorbroker.cluster.voters on all nodes."), cancellation);
        }

        if (removed is { } leaver)
        {
            await admin.RemoveVoterAsync(Find(quorum.Voters, leaver, "has no vote."), cancellation);
        }

        var now = added is null && removed is null ? quorum : await admin.DescribeQuorumAsync(cancellation);
        if (arguments.GetValue(json) || (!arguments.GetValue(status) && !arguments.GetValue(replication)))
        {
            Show(now, arguments.GetValue(json));
        }
        else if (arguments.GetValue(status))
        {
            ShowStatus(now, (await admin.DescribeClusterAsync(cancellation)).ClusterId);
        }
        else
        {
            ShowReplication(now);
        }

        return ExitCode.Ok;
    }

    private static QuorumReplica Find(IEnumerable<QuorumReplica> replicas, int node, string otherwise) =>
        replicas.FirstOrDefault(one => one.NodeId == node && one.DirectoryId != Guid.Empty) ?? throw new CommandException($"node {node} {otherwise}");

    private void Show(QuorumDescription quorum, bool asJson)
    {
        if (asJson)
        {
            context.Json(quorum);
            return;
        }

        context.Table(
            ["#NODE", "STANDING", "DIRECTORY", "#JOURNAL"],
            quorum.Voters.Select(one => Row(one, one.NodeId == quorum.LeaderId ? "controller" : "voter")).Concat(quorum.Observers.Select(one => Row(one, "observer"))));
    }

    /// <summary>As kafka-metadata-quorum describe --status.</summary>
    private void ShowStatus(QuorumDescription quorum, string? clusterId)
    {
        var (end, now) = (End(quorum), quorum.Voters.Concat(quorum.Observers).Max(static one => (long?)one.LastCaughtUpTimestamp) ?? -1);
        context.Line($"ClusterId:              {clusterId}");
        context.Line($"LeaderId:               {quorum.LeaderId}");
        context.Line($"LeaderEpoch:            {quorum.LeaderEpoch}");
        context.Line($"HighWatermark:          {quorum.HighWatermark}");
        context.Line($"MaxFollowerLag:         {quorum.Voters.Max(one => end - one.LogEndOffset)}");
        context.Line($"MaxFollowerLagTimeMs:   {quorum.Voters.Max(one => Math.Max(0, now - one.LastCaughtUpTimestamp))}");
        context.Line($"CurrentVoters:          [{string.Join(", ", quorum.Voters.Select(Brief))}]");
        context.Line($"CurrentObservers:       [{string.Join(", ", quorum.Observers.Select(Brief))}]");
    }

    /// <summary>As kafka-metadata-quorum describe --replication.</summary>
    private void ShowReplication(QuorumDescription quorum)
    {
        var end = End(quorum);
        context.Table(
            ["NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"],
            quorum.Voters.Select(one => Detailed(one, one.NodeId == quorum.LeaderId ? "Leader" : "Follower")).Concat(quorum.Observers.Select(one => Detailed(one, "Observer"))));

        string[] Detailed(QuorumReplica one, string standing) =>
        [
            Text(one.NodeId), new TopicId(one.DirectoryId).ToString(), Text(one.LogEndOffset), Text(end - one.LogEndOffset), Text(one.LastFetchTimestamp), Text(one.LastCaughtUpTimestamp), standing,
        ];
    }

    private static long End(QuorumDescription quorum) => quorum.Voters.Max(static one => (long?)one.LogEndOffset) ?? 0;

    private static string Brief(QuorumReplica replica) => $"{{\"id\": {replica.NodeId}, \"directoryId\": \"{new TopicId(replica.DirectoryId)}\"}}";

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string[] Row(QuorumReplica replica, string standing) =>
    [
        replica.NodeId.ToString(CultureInfo.InvariantCulture), standing, replica.DirectoryId == Guid.Empty ? "-" : new TopicId(replica.DirectoryId).ToString(),
        replica.LogEndOffset < 0 ? "-" : replica.LogEndOffset.ToString(CultureInfo.InvariantCulture),
    ];
}
