using System.Collections.Immutable;
using ActorBroker.Controllers;
using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Storage.Files;
using Akka.Cluster;

namespace ActorBroker.Node;

/// <summary>Keeps a node's <see cref="ClusterVoters"/>, its journal paths and its file of voters current. Not thread-safe.</summary>
internal sealed class VoterTracker
{
    private readonly NodeStart start;
    private readonly MetadataJournal? journal;
    private readonly VoterDirectory directory;
    private IReadOnlyList<NodeId>? reported;
    private string? stored;

    /// <param name="journal">Null on a node that is not a controller.</param>
    public VoterTracker(NodeStart start, MetadataJournal? journal)
    {
        this.start = start;
        this.journal = journal;
        ForEachFile((files, path) => stored ??= AtomicFile.TryReadText(files, path));
        directory = new(start.Options.Cluster.Voters, hasIds: journal is not null || !start.Options.Node.UsesBootstrapServers, stored);
        Update();
        Founders = start.Options.Cluster.Voters is { Count: > 1 } configured ? PathsOf(configured) : Paths.Voters;
    }

    /// <summary>
    /// Gets the journals that found a quorum if none names any voters, as after <c>storage recover-metadata</c>. A list of one in the
    /// settings does not count if the node remembers more.
    /// </summary>
    public ImmutableDictionary<NodeId, string> Founders { get; }

    public bool HasJournal => journal is not null;

    /// <summary>Gets the paths of the journal replicas. Any thread may read them.</summary>
    public JournalPaths Paths { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = null!;

    /// <summary>Returns whether a controller node knows of another voter, before its log directories are open.</summary>
    public static bool HasOtherVoters(IFileSystem files, BrokerOptions options)
    {
        string? text = null;
        foreach (var directory in options.Cluster.IsClustered ? options.Storage.DataDirs : [])
        {
            IgnoreFailure(() => text ??= AtomicFile.TryReadText(files, Path.Combine(directory, LogFileNames.Voters)));
        }

        return new VoterDirectory(options.Cluster.Voters, hasIds: true, text).Voters.Any(voter => voter.Id != options.Node.Id);
    }

    /// <param name="ids">The voters according to the active controller, for a node without a journal; null if not reported.</param>
    public void Update(IReadOnlyList<NodeId>? ids = null)
    {
        List<VoterOptions> controllers =
        [
            .. Cluster.Get(start.System).State.Members
                .Where(static member => member.HasRole(ClusterMembers.ControllerRole) && member.Status != MemberStatus.Down)
                .Select(static member => new VoterOptions(
                    MemberNode.NodeOf(member), new HostPort(member.Address.Host.Trim('[', ']'), member.Address.Port!.Value))),
        ];
        directory.Learn(controllers);
        reported = journal?.Outline.Voters?.Voters.Select(static voter => voter.Node).ToList() ?? ids ?? reported;
        if (reported is not null)
        {
            directory.Adopt(reported);
        }

        var voters = directory.Voters;
        var founders = journal?.Outline.Voters is null ? start.Options.Cluster.Voters : [];
        var reachable = PathsOf(voters.Where(ClusterVoters.HasAddress).Concat(controllers).Concat(founders));
        Paths = new(PathsOf(voters), reachable.SetItem(start.Options.Node.Id, ControllerSetup.JournalPath));
        if (ClusterVoters.Of(start.System) is var known && !ReferenceEquals(known.Current, voters))
        {
            known.Current = voters;
            Store(directory.Text);
        }
    }

    private static void IgnoreFailure(Action action)
    {
        try
        {
            action();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The node then relies on the settings. The storage layer reports a failed disk.
        }
    }

    private ImmutableDictionary<NodeId, string> PathsOf(IEnumerable<VoterOptions> nodes) => nodes.DistinctBy(static node => node.Id)
        .ToImmutableDictionary(static node => node.Id, node => node.Id == start.Options.Node.Id
            ? ControllerSetup.JournalPath
            : Cluster.Get(start.System).SelfAddress.PeerAt(node.Address) + ControllerSetup.JournalPath);

    private void Store(string? text)
    {
        if (text == stored)
        {
            return;
        }

        stored = text;
        ForEachFile((files, path) =>
        {
            if (text is not null)
            {
                AtomicFile.WriteText(files, path, text, sync: true);
            }
            else if (files.FileExists(path))
            {
                files.DeleteFile(path);
            }
        });
    }

    private void ForEachFile(Action<IFileSystem, string> action)
    {
        foreach (var log in start.Logs.Directories)
        {
            IgnoreFailure(() => action(log.State.FileSystem, Path.Combine(log.Path, LogFileNames.Voters)));
        }
    }
}
