using ActorBroker.Metadata;
using ActorBroker.Mirroring.Source;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ClusterClient = ActorBroker.Client.ClusterClient;
using KafkaAdmin = ActorBroker.Client.KafkaAdmin;
using KafkaException = ActorBroker.Client.KafkaException;

namespace ActorBroker.Mirroring.Following;

/// <summary>One revision of a link, with clients for both clusters. The local clients act as the link's owner.</summary>
internal sealed class FollowingSession : IDisposable
{
    private const int MaxCommitters = 16;

    private readonly List<ClusterClient> committers = [];
    private KafkaAdmin? sourceAdmin;

    public FollowingSession(MirroringContext context, ClusterLink link)
    {
        (Context, Link, Scope) = (context, link, new LinkScope(link.Settings, context.BrokerOptions));
        Source = new(SourceClientOptions.For(link.Name, link.Settings, context.Options, context.Keys), autoCreateTopics: false);
        Catalog = new SourceCatalog(Source, link.SourceClusterId) { Adapt = Scope.Adapt };
        Local = new ClusterClient(context.LocalClientOptions(LinkOwner.Of(link)), autoCreateTopics: false);
        LocalAdmin = new KafkaAdmin(Local.Options);
        NodeAdmin = new KafkaAdmin(context.LocalClientOptions(Model.Services.CallerIdentity.Node));
    }

    public MirroringContext Context { get; }

    public ClusterLink Link { get; }

    public LinkScope Scope { get; }

    public ServiceFollowing Services => field ??= new(this);

    /// <summary>Gets the progress that waits for the mirrors, by queue.</summary>
    public QueueCoverage<Dictionary<TopicPartition, (TopicId Mirror, SharePosition Position)>> QueueProgress { get; } = new();

    public ClusterClient Source { get; }

    public SourceCatalog Catalog { get; }

    public ClusterClient Local { get; }

    public KafkaAdmin LocalAdmin { get; }

    /// <summary>Gets a client for the APIs between brokers. Use it only after the owner was allowed an equivalent change.</summary>
    public KafkaAdmin NodeAdmin { get; }

    /// <summary>Gets or sets whether the source has denied the delivery states of share groups, so that it is not asked again.</summary>
    public bool IsShareStateDenied { get; set; }

    public ClusterImage Image => Context.Cluster.Image;

    /// <summary>Returns local clients for concurrent commits. A broker handles one commit at a time on each connection.</summary>
    public IReadOnlyList<ClusterClient> CommittersFor(int groups)
    {
        while (committers.Count < Math.Min(groups, MaxCommitters))
        {
            committers.Add(new ClusterClient(Local.Options, autoCreateTopics: false));
        }

        return committers;
    }

    /// <summary>Returns the current state of a local topic; null unless it belongs to this link.</summary>
    public MirrorTopic? FindMirror(string topic) => Image.FindMirror(topic) is { } mirror && mirror.LinkId == Link.Id ? mirror : null;

    /// <exception cref="KafkaException">The controller is unavailable, or rejected the whole command.</exception>
    public async Task<TReply> AskControllerAsync<TReply>(ControllerCommand command, CancellationToken cancellation)
        where TReply : ControllerReply
    {
        var reply = await Context.AskControllerAsync(command, cancellation).ConfigureAwait(false);
        return reply as TReply ?? throw new KafkaException(Protocol.ErrorCode.InvalidRequest, (reply as VerdictReply)?.Verdict.Message);
    }

    /// <summary>Updates <see cref="LinkScope.Unowned"/>. Calls must not overlap.</summary>
    public async Task ReadOwnersAsync(Client.ClusterSnapshot source, CancellationToken cancellation)
    {
        if (Scope.CarriesQueues)
        {
            sourceAdmin ??= new KafkaAdmin(Source.Options);
            var candidates = source.Topics.Keys.Where(name => QueueTopicRules.HasQueueName(name) && FindMirror(name) is null);
            var owners = await Client.TopicOwnership.ReadAsync(sourceAdmin, candidates, cancellation).ConfigureAwait(false);
            Scope.Unowned = [.. owners.Where(static topic => !topic.Value.Owner.IsQueue).Select(static topic => topic.Key)];
        }
    }

    /// <summary>Records a change that bypasses the request handlers in the log and the audit log.</summary>
    public void Record(string change)
    {
        FollowingTrace.Changed(Context.Log, Link.Name, change);
        Context.Gateway.AuditChange(LinkOwner.Of(Link), $"ClusterLink:{Link.Name}", change);
    }

    public void Dispose()
    {
        Source.Dispose();
        sourceAdmin?.Dispose();
        Local.Dispose();
        LocalAdmin.Dispose();
        NodeAdmin.Dispose();
        committers.ForEach(static client => client.Dispose());
    }
}
