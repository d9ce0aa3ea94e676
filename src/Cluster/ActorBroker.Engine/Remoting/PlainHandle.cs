using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorBroker.Engine.Remoting;

/// <summary>A connection whose first frame had to be looked at, and that is not encrypted.</summary>
internal sealed class PlainHandle : AssociationHandle
{
    private readonly AssociationHandle below;
    private readonly ILoggingAdapter log;

    public PlainHandle(AssociationHandle below, FrameStream frames, ILoggingAdapter log)
        : base(below.LocalAddress, below.RemoteAddress)
    {
        (this.below, this.log) = (below, log);
        _ = PassOn(frames);
    }

    public override bool Write(ByteString payload) => below.Write(payload);

    [Obsolete("As the base's: state a reason.")]
    public override void Disassociate() => below.Disassociate("Akka.NET closed it", log);

    private async Task PassOn(FrameStream frames) => frames.PassOn(await ReadHandlerSource.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding));
}
