using System.CommandLine;
using System.Globalization;
using ActorBroker.Balancing;
using ActorBroker.Cli.Balancing;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Cluster;

/// <summary><c>cluster</c>: shows the nodes and their health, balances the brokers, and takes them out of service.</summary>
internal sealed class ClusterCommand(CommandContext context)
{
    /// <summary>Milliseconds without a word of a controller after which it is named as silent. They speak several times a second.</summary>
    private const int SilentAfterMs = 3_000;

    private readonly ClusterAccess access = new("--config");
    private readonly Option<bool> json = CommonOptions.Json();

    private readonly Option<bool> tree = CommonOptions.Flag(
        "--tree", "Show the actors on each node: the controller, its journal, the replicas and the durable queues.");

    private readonly Option<int?> inSync = CommonOptions.Number(
        "--in-sync", "Check that this node is up and all of its replicas are in sync, and fail otherwise.");

    private readonly Option<int?> waitMs = CommonOptions.Number(
        "--wait-ms", "With --in-sync: the maximum time to wait, in milliseconds. Default: 0.").AsDuration();

    private readonly Option<bool> clusterId = CommonOptions.Flag("--cluster-id", "Show only the cluster id.");
    private readonly Option<bool> endpoints = CommonOptions.Flag("--list-endpoints", "Show only the broker endpoints.");
    private readonly Option<bool> unregister = CommonOptions.Flag("--unregister", "Unregister a broker that has been permanently removed.");
    private readonly Option<bool> unregisterController = CommonOptions.Flag(
        "--unregister-controller", "Unregister a controller that has been permanently removed. The voters do not change.");
    private readonly Option<string?> id = CommonOptions.Text(
        "--id", "n", "The node id. With --decommission and --maintenance: one or more ids, separated by commas.");
    private readonly Option<string?> keep = CommonOptions.Text(
        "--keep", "ids", "With --decommission, instead of --id: decommission all brokers except these, and succeed if there are none.");
    private readonly Option<bool> rebalance = CommonOptions.Flag(
        "--rebalance", "Move replicas and leaders until the brokers are evenly loaded.");
    private readonly Option<bool> decommission = CommonOptions.Flag(
        "--decommission", "Move all replicas off a broker, remove it from the metadata quorum and unregister it.");
    private readonly Option<bool> maintenance = CommonOptions.Flag(
        "--maintenance", "Move all leaders off a broker and keep them off until --maintenance --cancel.");
    private readonly Option<bool> leadersOnly = CommonOptions.Flag("--leaders-only", "With --rebalance: copy no replicas.");
    private readonly Option<bool> allowOffline = CommonOptions.Flag(
        "--allow-offline", "With --maintenance: proceed even if some partitions have no other in-sync replica.");
    private readonly Option<bool> dryRun = CommonOptions.Flag("--dry-run", "Show the planned moves without changing anything.");
    private readonly BalanceArguments balancing = new("--rebalance, --decommission or --maintenance");
    private readonly Option<bool> yes = CommonOptions.Yes();

    public static Command Build(CommandContext context)
    {
        var self = new ClusterCommand(context);
        var command = new Command("cluster", "Show the nodes and their health, rebalance the cluster, and decommission brokers.")
        {
            self.tree, self.inSync, self.waitMs, self.clusterId, self.endpoints, self.unregister, self.unregisterController,
            self.rebalance, self.decommission, self.maintenance, self.id, self.keep, self.dryRun, self.balancing.Cancel,
            self.balancing.MaxMoves, self.balancing.Throttle, self.leadersOnly, self.balancing.AllowFewerRacks, self.allowOffline, self.yes,
            self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        if (arguments.GetValue(unregister) && arguments.GetValue(unregisterController))
        {
            throw CommandException.Usage("--unregister and --unregister-controller cannot be used together. Run them one at a time.");
        }

        await using var admin = access.Admin(arguments);
        if (arguments.GetValue(rebalance) || arguments.GetValue(decommission) || arguments.GetValue(maintenance))
        {
            await BalanceAsync(admin, arguments, cancellation);
            return ExitCode.Ok;
        }

        BalanceArguments.Reject(arguments, "requires --decommission", keep);
        balancing.RejectAll(arguments, dryRun, leadersOnly, allowOffline);
        if (arguments.GetValue(inSync) is { } node)
        {
            return await WaitInSync(admin, node, arguments.GetValue(waitMs) ?? 0, cancellation);
        }

        await (arguments.GetValue(unregister) ? UnregisterAsync(admin, arguments, cancellation)
            : arguments.GetValue(unregisterController) ? UnregisterControllerAsync(admin, arguments, cancellation)
            : arguments.GetValue(clusterId) || arguments.GetValue(endpoints) ? ShowBrieflyAsync(admin, arguments, cancellation)
            : ShowAsync(admin, arguments, cancellation));
        return ExitCode.Ok;
    }

    private async Task BalanceAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var action = CommonOptions.Single(arguments, rebalance, decommission, maintenance);
        (BalanceOperation Operation, Option[] Unused) chosen = action == rebalance ? (BalanceOperation.Rebalance, [id, keep, allowOffline])
            : action == decommission ? (BalanceOperation.Decommission, [leadersOnly, allowOffline])
            : (BalanceOperation.Maintenance, [keep, leadersOnly, balancing.MaxMoves, balancing.Throttle, balancing.AllowFewerRacks]);
        BalanceArguments.Reject(
            arguments,
            $"cannot be used with {action.Name}",
            [tree, inSync, waitMs, clusterId, endpoints, unregister, unregisterController, .. chosen.Unused]);
        var request = new BalanceRequest(chosen.Operation)
        {
            Brokers = action == rebalance ? []
                : arguments.GetValue(keep) is null ? Ids(arguments)
                : await BrokersNotKeptAsync(admin, arguments, cancellation),
            LeadersOnly = arguments.GetValue(leadersOnly),
            AllowOffline = arguments.GetValue(allowOffline),
        };
        await new BalanceRun(context, admin, arguments.GetValue(dryRun), arguments.GetValue(yes), arguments.GetValue(json))
            .RunAsync(request, balancing, arguments, cancellation);
    }

    /// <summary>Includes brokers that are down, and unregistered brokers that still hold replicas.</summary>
    private async Task<int[]> BrokersNotKeptAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        BalanceArguments.Reject(arguments, "cannot be used with --keep", id, balancing.Cancel);
        var kept = CommonOptions.Numbers(arguments, keep) is [_, ..] ids ? ids : throw CommandException.Usage("--keep needs a node id.");
        var registered = (await admin.DescribeRegisteredBrokersAsync(cancellation)).Select(static broker => broker.Id);
        var assigned = (await PartitionsAsync(admin, cancellation)).SelectMany(static partition => partition.Replicas);
        return [.. registered.Union(assigned).Except(kept).Order()];
    }

    private int[] Ids(ParseResult arguments) =>
        CommonOptions.Numbers(arguments, id) is [_, ..] ids ? [.. ids.Distinct()] : throw CommandException.Usage("--id is required.");

    private int SingleId(ParseResult arguments) =>
        Ids(arguments) is [var only] ? only : throw CommandException.Usage("--id: unregister one node at a time.");

    private async Task UnregisterControllerAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var controller = SingleId(arguments);
        await admin.UnregisterControllerAsync(controller, cancellation);
        if (arguments.GetValue(json))
        {
            context.Json(new { UnregisteredController = controller });
        }
        else
        {
            context.Line($"Controller {controller} is no longer registered.");
        }
    }

    private async Task UnregisterAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var broker = SingleId(arguments);
        await WarnIfInUseAsync(admin, broker, cancellation);
        await context.ConfirmAsync($"Unregister broker {broker}?", arguments.GetValue(yes), cancellation);
        await admin.UnregisterBrokerAsync(broker, cancellation);
        context.Done($"Broker {broker} is no longer registered.", new { UnregisteredBroker = broker });
    }

    /// <summary>Writes to standard error only, so scripts see the same output and exit code with or without a warning.</summary>
    private async Task WarnIfInUseAsync(KafkaAdmin admin, int broker, CancellationToken cancellation)
    {
        try
        {
            if ((await admin.DescribeClusterAsync(cancellation)).Brokers.Any(live => live.NodeId == broker))
            {
                await context.Error.WriteLineAsync(
                    $"Warning: Broker {broker} is running. Unregistering it interrupts its clients, and it registers again. "
                    + "To remove it permanently, stop it first.", CancellationToken.None);
            }

            var held = (await PartitionsAsync(admin, cancellation)).FindAll(partition => partition.Replicas.Contains(broker));
            if (held.Count > 0)
            {
                var offline = held.Count(partition => partition.Isr.All(replica => replica == broker));
                await context.Error.WriteLineAsync(
                    $"Warning: Broker {broker} holds replicas of {held.Count} partition(s), including {held[0].Name}. "
                    + (offline > 0 ? $"{offline} partition(s) have no other in-sync replica and are offline without it. " : "")
                    + "Unregistering does not move replicas: use 'actorbroker cluster --decommission'.", CancellationToken.None);
            }
        }
        catch (KafkaException e) when (e.Error == ErrorCode.ClusterAuthorizationFailed)
        {
            await context.Error.WriteLineAsync(
                $"Warning: Failed to check whether broker {broker} is in use: {e.Message}", CancellationToken.None);
        }
    }

    private async Task ShowBrieflyAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var cluster = await admin.DescribeClusterAsync(cancellation);
        if (arguments.GetValue(json))
        {
            context.Json(cluster);
        }
        else if (arguments.GetValue(clusterId))
        {
            context.Line($"Cluster ID: {cluster.ClusterId}");
        }
        else
        {
            context.Table(["#ID", "HOST", "#PORT", "RACK"], cluster.Brokers.Select(static broker => (string[])[Text(broker.NodeId), broker.Host, Text(broker.Port), broker.Rack ?? "-"]));
        }
    }

    private async Task<int> WaitInSync(KafkaAdmin admin, int node, int limitMs, CancellationToken cancellation)
    {
        var deadline = Environment.TickCount64 + limitMs;
        while (true)
        {
            var missing = await TryMissingAsync(admin, node, deadline, cancellation);
            if (missing is null || Environment.TickCount64 >= deadline)
            {
                return missing is null ? ExitCode.Ok : throw new CommandException(missing);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(200), cancellation);
        }
    }

    /// <summary>As <see cref="MissingAsync"/>; that the cluster cannot be asked is one more reason to wait.</summary>
    private static async Task<string?> TryMissingAsync(KafkaAdmin admin, int node, long deadline, CancellationToken cancellation)
    {
        try
        {
            return await MissingAsync(admin, node, cancellation);
        }
        catch (KafkaException problem) when (problem.IsRetriable && Environment.TickCount64 < deadline)
        {
            return problem.Message;
        }
    }

    /// <summary>What keeps the node from being in sync; null when it is.</summary>
    private static async Task<string?> MissingAsync(KafkaAdmin admin, int node, CancellationToken cancellation)
    {
        var cluster = await admin.DescribeClusterAsync(cancellation);
        if (cluster.Brokers.All(broker => broker.NodeId != node))
        {
            return $"node {node} is not among the brokers that are up: {string.Join(", ", cluster.Brokers.Select(broker => broker.NodeId))}.";
        }

        // Without a controller nobody takes a lost node out of the ISRs.
        if (NoController(await admin.DescribeQuorumAsync(cancellation)) is { } problem)
        {
            return problem;
        }

        var behind = (await PartitionsAsync(admin, cancellation)).Where(one => one.Replicas.Contains(node) && !one.Isr.Contains(node)).ToArray();
        return behind.Length == 0 ? null : $"node {node} is not in sync with {behind.Length} partition(s), including {behind[0].Name}.";
    }

    private async Task ShowAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var cluster = await admin.DescribeClusterAsync(cancellation);
        var quorum = await admin.DescribeQuorumAsync(cancellation);
        var partitions = await PartitionsAsync(admin, cancellation);
        var nodes = cluster.Brokers.Select(broker => broker.NodeId).Concat(quorum.Voters.Select(voter => voter.NodeId)).Concat(partitions.SelectMany(one => one.Replicas)).Distinct().Order()
            .Select(id => NodeOf(id, cluster, quorum, partitions)).ToArray();
        var damaged = partitions.Where(one => one.Isr.Count < one.Replicas.Count).ToArray();
        var modes = await ModesAsync(admin, cancellation);
        if (arguments.GetValue(tree) && !arguments.GetValue(json))
        {
            var owners = await TopicOwnership.ReadAsync(admin, partitions.Select(TopicOf), cancellation);
            PrintTree(quorum, nodes, partitions, owners);
        }
        else if (arguments.GetValue(json))
        {
            context.Json(new
            {
                cluster.ClusterId, Controller = quorum.LeaderId, ControllerEpoch = quorum.LeaderEpoch, quorum.HighWatermark, HasMajority = HasMajority(quorum),
                SilentControllers = Silent(quorum).Select(node => node.Value), Nodes = nodes, Partitions = partitions.Count, UnderReplicated = damaged,
                Draining = modes.Draining.Select(static node => node.Value),
                Maintenance = modes.Maintenance.Select(static node => node.Value),
            });
        }
        else
        {
            Print(cluster, quorum, nodes, partitions.Count, damaged);
            foreach (var broker in modes.Draining.Union(modes.Maintenance))
            {
                context.Line($"Broker {broker} is {(modes.Of(broker) == BrokerMode.Draining ? "draining" : "in maintenance")}.");
            }
        }
    }

    /// <summary>Modes need DescribeConfigs on the cluster, which the rest of the overview does not.</summary>
    private static async Task<BrokerModes> ModesAsync(KafkaAdmin admin, CancellationToken cancellation)
    {
        try
        {
            return await new BalancingAdmin(admin).DescribeModesAsync(cancellation);
        }
        catch (KafkaException error) when (error.Error == ErrorCode.ClusterAuthorizationFailed)
        {
            return new BrokerModes([], []);
        }
    }

    private void Print(ClusterDescription cluster, QuorumDescription quorum, Node[] nodes, int partitions, Assigned[] damaged)
    {
        var leader = quorum.LeaderId < 0 ? "none" : $"node {quorum.LeaderId}";
        context.Line($"Cluster: {cluster.ClusterId}  Controller: {leader}  Epoch: {quorum.LeaderEpoch}  Committed: {quorum.HighWatermark}");
        if (NoController(quorum) is { } problem)
        {
            context.Line($"Quorum: {problem} Metadata cannot be changed, and brokers and partitions are shown in their last known state.");
        }
        else if (Silent(quorum) is { Count: > 0 } silent)
        {
            context.Line($"Quorum: {Metadata.Quorum.AwaitedPromises.Sentence(silent)}.");
        }

        context.Table(
            ["#NODE", "ROLES", "ADDRESS", "RACK", "#LEADERS", "#REPLICAS", "#BEHIND", "#JOURNAL"],
            nodes.Select(node => (string[])
            [
                Text(node.Id), string.Join(',', node.Roles), node.Address ?? "-", node.Rack ?? "-", Text(node.Leaders), Text(node.Replicas), Text(node.Behind),
                node.JournalEnd is { } end ? end.ToString(CultureInfo.InvariantCulture) : "-",
            ]));
        context.Line($"Partitions: {partitions}  Under-replicated: {damaged.Length}  Without a leader: {damaged.Count(one => one.Leader < 0)}");
        if (damaged.Length > 0)
        {
            context.Table(
                ["PARTITION", "#LEADER", "REPLICAS", "ISR"],
                damaged.Select(one => (string[])[one.Name, one.Leader < 0 ? "none" : Text(one.Leader), string.Join(',', one.Replicas), string.Join(',', one.Isr)]));
        }
    }

    /// <summary>Why there is no controller; null when there is one.</summary>
    private static string? NoController(QuorumDescription quorum) =>
        quorum.LeaderId >= 0 ? null
        : HasMajority(quorum) ? "there is no controller at the moment; an election is in progress."
        : $"no majority: {Metadata.Quorum.AwaitedPromises.Sentence(Silent(quorum))}.";

    private static bool HasMajority(QuorumDescription quorum) => quorum.LeaderId >= 0 || Silent(quorum) is not { Count: > 0 } silent || 2 * silent.Count < quorum.Voters.Count;

    /// <summary>The voters that the controller, or the node that would be it, has not heard of for a while.</summary>
    private static List<NodeId> Silent(QuorumDescription quorum)
    {
        var last = quorum.Voters.Max(voter => (long?)voter.LastFetchTimestamp) ?? -1;
        return [.. quorum.Voters.Where(voter => voter.LastFetchTimestamp < last - SilentAfterMs).Select(voter => new NodeId(voter.NodeId)).Order()];
    }

    private void PrintTree(QuorumDescription quorum, Node[] nodes, List<Assigned> partitions, Dictionary<string, TopicOwnership> owners)
    {
        foreach (var node in nodes)
        {
            context.Line($"node {node.Id}{(node.Address is null ? "" : $"  {node.Address}")}");
            var parts = new List<string>();
            if (quorum.LeaderId == node.Id)
            {
                parts.Add("controller");
            }

            if (node.JournalEnd is { } end)
            {
                parts.Add($"journal  up to {end}");
            }

            parts.AddRange(partitions.Where(one => one.Replicas.Contains(node.Id)).Select(one => $"{one.Name}@{node.Id}  {Standing(one, node.Id)}"));
            parts.AddRange((from partition in partitions
                            let owner = owners.GetValueOrDefault(TopicOf(partition))?.Owner
                            where partition.Leader == node.Id && owner is { IsQueue: true }
                            select string.Concat(owner.Description.Select(static one => char.IsControl(one) ? ' ' : one))).Distinct());
            for (var i = 0; i < parts.Count; i++)
            {
                context.Line($"{(i == parts.Count - 1 ? "└──" : "├──")} {parts[i]}");
            }
        }
    }

    private static string TopicOf(Assigned partition) => partition.Name[..partition.Name.LastIndexOf('-')];

    private static string Standing(Assigned partition, int node) =>
        partition.Leader == node ? "leader" : partition.Isr.Contains(node) ? "follower" : "follower, not in sync";

    private static readonly string[] Controller = ["controller"];
    private static readonly string[] Broker = ["broker"];
    private static readonly string[] FencedBroker = ["fenced broker"];

    private static Node NodeOf(int id, ClusterDescription cluster, QuorumDescription quorum, List<Assigned> partitions)
    {
        var broker = cluster.Brokers.FirstOrDefault(broker => broker.NodeId == id);
        var voter = quorum.Voters.FirstOrDefault(voter => voter.NodeId == id);
        // DescribeCluster leaves out brokers that are not alive; their replicas are still theirs.
        var isFenced = broker is null && partitions.Any(one => one.Replicas.Contains(id));
        string[] roles = [.. voter is null ? [] : Controller, .. broker is not null ? Broker : isFenced ? FencedBroker : []];
        return new Node(
            id,
            roles,
            broker is null ? null : $"{broker.Host}:{broker.Port}",
            broker?.Rack,
            partitions.Count(one => one.Leader == id),
            partitions.Count(one => one.Replicas.Contains(id)),
            partitions.Count(one => one.Replicas.Contains(id) && !one.Isr.Contains(id)),
            voter is { LogEndOffset: >= 0 } known ? known.LogEndOffset : null);
    }

    private static async Task<List<Assigned>> PartitionsAsync(KafkaAdmin admin, CancellationToken cancellation)
    {
        var topics = await admin.ListTopicsAsync(includeInternal: true, cancellation);
        return
        [
            .. from topic in topics
               from partition in topic.Partitions
               orderby topic.Name, partition.Partition
               select new Assigned($"{topic.Name}-{partition.Partition}", partition.Leader, partition.Replicas, partition.Isr),
        ];
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>A node as the table shows it.</summary>
    /// <param name="Behind">Partitions with a replica here that is not in sync.</param>
    /// <param name="JournalEnd">Of its copy of the metadata journal; null when it has none, or it is not known.</param>
    private sealed record Node(int Id, string[] Roles, string? Address, string? Rack, int Leaders, int Replicas, int Behind, long? JournalEnd);

    private sealed record Assigned(string Name, int Leader, IReadOnlyList<int> Replicas, IReadOnlyList<int> Isr);
}
