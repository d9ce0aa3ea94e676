using System.Collections.Immutable;
using ActorBroker.Engine;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Membership.Bootstrap;

/// <summary>
/// Pings the nodes of a <see cref="UpMembers"/>, and notifies its parent when all of them have responded. A node that
/// joined across a cut link would only be removed again. While it waits, it reports the cut to the other members.
/// </summary>
internal sealed class JoinGateActor : HandlerActor
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    private readonly ILogger log = ActorLogger.Of(Context);
    private readonly HashSet<Address> reportReceivers = [];
    private readonly PeerPings pings;
    private readonly NodeId node;
    private readonly UniqueAddress self;
    private readonly TimeSpan timeout;
    private readonly TimeProvider time;
    private readonly long startedAt;
    private (UpMembers List, Address Contact, TimeSpan At)? latest;
    private ImmutableArray<NodeId> logged = [];
    private TimeSpan reportedAt;

    /// <param name="timeout">How long a member may take to respond before its link is reported as cut.</param>
    public JoinGateActor(NodeId node, UniqueAddress self, TimeSpan timeout, TimeProvider time)
    {
        this.node = node;
        this.self = self;
        this.timeout = timeout;
        this.time = time;
        startedAt = time.GetTimestamp();
        pings = new PeerPings(timeout);
        Receive<UpMembers>(OnList);
        Receive<BootstrapAnswer>(OnAnswer);
    }

    private TimeSpan Now => time.GetElapsedTime(startedAt);

    /// <summary>Sent to the parent: every member of the contact's cluster is reachable.</summary>
    internal sealed record Passed(NodeId Contact, Address Address);

    private void OnList(UpMembers list)
    {
        latest = (list, Sender.Path.Address, Now);
        pings.OnResponse(Sender.Path.Address, Now);
        reportReceivers.Add(Sender.Path.Address);
        Check();
    }

    private void OnAnswer(BootstrapAnswer answer)
    {
        pings.OnResponse(Sender.Path.Address, Now);
        if (answer.SupportsMembershipMessages)
        {
            reportReceivers.Add(Sender.Path.Address);
        }

        Check();
    }

    private void Check()
    {
        if (latest is not var (list, contact, at) || Now - at > timeout)
        {
            return;
        }

        var missing = list.Members.RemoveAll(member => member.Address == self.Address || pings.IsReachable(member.Address, Now));
        if (missing.IsEmpty)
        {
            latest = null;
            Context.Parent.Tell(new Passed(list.From, contact), Self);
            return;
        }

        foreach (var (_, address) in missing.Where(member => pings.TryPing(member.Address, Now)))
        {
            BootstrapActor.At(Context, address).Tell(new BootstrapQuestion(node, self.Uid), Self);
        }

        Report([.. missing.Where(member => pings.UnresponsiveFor(member.Address) >= timeout).Select(static member => member.Node)]);
    }

    private void Report(ImmutableArray<NodeId> unreachable)
    {
        if (unreachable.IsEmpty || Now - reportedAt < ReportInterval)
        {
            return;
        }

        reportedAt = Now;
        foreach (var receiver in reportReceivers.Where(receiver => pings.IsReachable(receiver, Now)))
        {
            BootstrapActor.At(Context, receiver).Tell(new JoinBlocked(node, unreachable), Self);
        }

        if (!unreachable.SequenceEqual(logged))
        {
            logged = unreachable;
            MembershipTrace.JoinBlocked(log, node, string.Join(", ", unreachable));
        }
    }
}
