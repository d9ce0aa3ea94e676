using System.Security.Cryptography;
using ActorBroker.Network.Tls;
using Reason = ActorBroker.Engine.Remoting.HandshakeRefusal;

namespace ActorBroker.Engine.Remoting;

/// <summary>
/// The conversation before the first byte of Akka.NET's protocol: the dialler greets, the listener greets, the dialler proves that it knows the cookie, the listener
/// proves it, too. A stranger that dials hears nothing that would let it try cookies at leisure. Pure; not thread-safe.
/// <code>
///   dialler                    listener
///   hello  ----------------->
///          &lt;-----------------  hello, or a refusal
///   proof  ----------------->
///          &lt;-----------------  proof, or a refusal
/// </code>
/// </summary>
/// <param name="objection">What was found to be wrong with the connection before: the other side is told, whatever it says.</param>
internal sealed class Handshake(PeerSetup peer, bool isDialler, Objection? objection = null)
{
    /// <summary>No frame of a handshake is longer.</summary>
    public const int MaxFrameBytes = 256;

    /// <summary>The first byte of a refusal; nothing else begins so, neither a greeting nor TLS.</summary>
    public const byte RefusalMark = 0xff;

    private const int ProofBytes = 32;
    private const int RefusalBytes = 2;

    private readonly Hello own = Hello.Of(peer, isDialler);
    private Hello? theirs;

    /// <summary>Both sides have proved that they belong together.</summary>
    public bool IsDone { get; private set; }

    /// <summary>Why the connection must end; null while it may go on.</summary>
    public string? Refusal { get; private set; } = isDialler ? objection?.Why : null;

    /// <summary>The frame that begins it, be it with a refusal; null when the other side begins.</summary>
    public byte[]? First => !isDialler ? null : objection is null ? own.Bytes : [RefusalMark, (byte)objection.Reason];

    /// <summary>Takes a frame of the other side.</summary>
    /// <returns>The frames to send, perhaps a refusal as the last.</returns>
    public IReadOnlyList<byte[]> Take(ReadOnlySpan<byte> frame)
    {
        if (IsDone || Refusal is not null)
        {
            throw new InvalidOperationException("the handshake has already finished");
        }

        if (frame.Length == RefusalBytes && frame[0] == RefusalMark)
        {
            Refusal = objection?.Why ?? Explain((Reason)frame[1]);
            return [];
        }

        return theirs is null ? TakeHello(frame) : TakeProof(frame);
    }

    private IReadOnlyList<byte[]> TakeHello(ReadOnlySpan<byte> frame)
    {
        if (objection is not null)
        {
            Refusal = objection.Why;
            return [[RefusalMark, (byte)objection.Reason]];
        }

        if (frame is [PeerTls.FirstByte, ..])
        {
            return Refuse(Reason.Encrypted);
        }

        if (!Hello.TryRead(frame, out theirs))
        {
            return Refuse(Reason.NoNode);
        }

        if (theirs.Version != Hello.OurVersion)
        {
            return Refuse(Reason.Version);
        }

        if (theirs.IsDialler == isDialler)
        {
            return Refuse(Reason.NoNode);
        }

        if (theirs.ClusterId != peer.ClusterId)
        {
            if (isDialler)
            {
                peer.OnOtherCluster?.Invoke(theirs.Node, theirs.ClusterId);
            }

            // The dialler is to learn which cluster it has met.
            var refusal = Refuse(Reason.Cluster);
            return isDialler ? refusal : [own.Bytes, .. refusal];
        }

        return [isDialler ? ProofOf(peer.Key, true) : own.Bytes];
    }

    private IReadOnlyList<byte[]> TakeProof(ReadOnlySpan<byte> frame)
    {
        // The listener responds with the cookie that the dialler used, so the dialler needs no alternate cookie.
        foreach (var key in isDialler ? [peer.Key] : peer.AcceptedKeys)
        {
            if (CryptographicOperations.FixedTimeEquals(frame, ProofOf(key, !isDialler)))
            {
                IsDone = true;
                return isDialler ? [] : [ProofOf(key, false)];
            }
        }

        return Refuse(frame.Length == ProofBytes ? Reason.Cookie : Reason.NoNode);
    }

    private byte[] ProofOf(byte[] key, bool ofDialler) => Hello.Proof(key, ofDialler, isDialler ? own : theirs!, isDialler ? theirs! : own);

    private IReadOnlyList<byte[]> Refuse(Reason reason)
    {
        Refusal = Explain(reason);
        return [[RefusalMark, (byte)reason]];
    }

    private string Explain(Reason reason) => reason switch
    {
        Reason.Version when theirs is not null && theirs.Version != Hello.OurVersion =>
            $"it uses version {theirs.Version} of the inter-node handshake, but this node uses version {Hello.OurVersion}: run "
            + "compatible broker versions",
        Reason.Version => "it uses a different version of the inter-node handshake: run compatible broker versions",
        Reason.Cluster when theirs is not null && peer.OnOtherCluster is not null && isDialler =>
            $"it belongs to cluster {theirs.ClusterId}, not to {peer.ClusterId}. A node without data adopts the id that most of its "
            + "voters have; if this persists, check actorbroker.cluster.voters",
        Reason.Cluster when theirs is not null && isDialler =>
            $"this node has data from cluster {peer.ClusterId}, but this is cluster {theirs.ClusterId}. Check its data directories and "
            + "actorbroker.cluster.voters",
        Reason.Cluster when theirs is not null =>
            $"node {theirs.Node} has data from cluster {theirs.ClusterId}, but this is cluster {peer.ClusterId}. Check its data "
            + "directories and its actorbroker.cluster.voters",
        Reason.Cluster => "it belongs to another cluster",
        Reason.Cookie when theirs is not null =>
            $"node {theirs.Node} does not have the same cookie as node {peer.Node}: give all nodes the same actorbroker.cluster.cookie",
        Reason.Cookie => "it does not have the same cookie: give all nodes the same actorbroker.cluster.cookie",
        Reason.Certificate => "it rejected this node's certificate; see its log for the reason",
        Reason.Plain => "it accepts only encrypted connections: check actorbroker.cluster.tls.mode on both nodes",
        Reason.Encrypted =>
            "it uses encrypted connections, which this node does not accept: check actorbroker.cluster.tls.mode on both nodes",
        _ => "it does not use the inter-node protocol: the peer is another program, or a node whose version predates the handshake",
    };
}
