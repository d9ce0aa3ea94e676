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
    private readonly Option<int?> add = CommonOptions.Number(
        "--add", "Add this controller as a voter. It must be running, with itself in its own actorbroker.cluster.voters.");
    private readonly Option<int?> remove = CommonOptions.Number("--remove", "Remove this controller from the voters.");

    private readonly Option<bool> removeController = CommonOptions.Flag(
        "--remove-controller", "Kafka's form of --remove, with --controller-id.");
    private readonly Option<int?> controllerId = new("--controller-id", "-i") { Description = "With --remove-controller: the node id." };
    private readonly Option<string?> directoryId = new("--controller-directory-id", "-d")
    {
        Description = "Remove the voter only if it has this directory id.",
    };
    private readonly Option<bool> unregister = CommonOptions.Flag("--unregister", "Also unregister the removed controller.");
    private readonly Option<bool> describe = CommonOptions.Flag("--describe", "Show the quorum. This is the default action.");
    private readonly Option<bool> status = CommonOptions.Flag("--status", "Show a summary of the quorum status.");
    private readonly Option<bool> replication = CommonOptions.Flag("--replication", "Show the replication status and lag of each node.");

    public static Command Build(CommandContext context)
    {
        var self = new QuorumCommand(context);
        var command = new Command("quorum", "Show the metadata quorum, and add or remove voters.")
        {
            self.add, self.remove, self.removeController, self.controllerId, self.directoryId, self.unregister,
            self.describe, self.status, self.replication, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var (added, removed) = (arguments.GetValue(add), ControllerToRemove(arguments));
        if (added is not null && removed is not null)
        {
            throw CommandException.Usage("--add and --remove cannot be used together. Run them one at a time.");
        }

        await using var admin = access.Admin(arguments);
        var quorum = await admin.DescribeQuorumAsync(cancellation);
        if (added is { } newcomer)
        {
            await admin.AddVoterAsync(
                Find(
                    quorum.Observers, newcomer,
                    quorum.Voters.Any(one => one.NodeId == newcomer)
                        ? "is already a voter."
                        : "does not replicate the metadata journal. Start it as a controller, with itself in its own "
                            + "actorbroker.cluster.voters."),
                cancellation);
        }

        if (removed is { } leaver)
        {
            await RemoveAsync(admin, Find(quorum.Voters, leaver, "is not a voter."), arguments, cancellation);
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

    private int? ControllerToRemove(ParseResult arguments)
    {
        var id = arguments.GetValue(controllerId);
        if (arguments.GetValue(removeController) != id.HasValue || (id.HasValue && arguments.GetValue(remove).HasValue))
        {
            throw CommandException.Usage("use either --remove ID or --remove-controller --controller-id ID.");
        }

        id ??= arguments.GetValue(remove);
        return id is null && (arguments.GetValue(unregister) || arguments.GetValue(directoryId) is not null)
            ? throw CommandException.Usage("--unregister and --controller-directory-id require --remove ID.")
            : id;
    }

    private async Task RemoveAsync(KafkaAdmin admin, QuorumReplica voter, ParseResult arguments, CancellationToken cancellation)
    {
        var directory = new TopicId(voter.DirectoryId).ToString();
        if (arguments.GetValue(directoryId) is { } expected && expected != directory)
        {
            throw new CommandException($"voter {voter.NodeId} has the directory id {directory}, not {expected}. Nothing was changed.");
        }

        await admin.RemoveVoterAsync(voter, cancellation);
        if (!arguments.GetValue(unregister))
        {
            return;
        }

        try
        {
            await admin.UnregisterControllerAsync(voter.NodeId, cancellation);
        }
        catch (KafkaException error)
        {
            throw new CommandException(
                $"removed voter {voter.NodeId}, but failed to unregister it: {error.Message} "
                + $"Then run 'actorbroker cluster --unregister-controller --id {voter.NodeId}'.");
        }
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
