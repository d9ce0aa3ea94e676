using ActorBroker.Model;

namespace ActorBroker.Metadata.Tests;

public sealed class ControllerRegistrationTests
{
    [Fact]
    public void A_controller_can_be_unregistered_once_for_each_registration()
    {
        var unregister = new SetControllerRegistration(new NodeId(3), IsRegistered: false);

        ClusterImage.Empty.After(unregister, out var first).After(unregister, out var repeated)
            .After(unregister with { IsRegistered = true }, out _).After(unregister, out var afterReturn);

        Assert.Equal(
            [MetadataError.None, MetadataError.ControllerNotRegistered, MetadataError.None],
            new[] { first, repeated, afterReturn }.Select(reply => ((VerdictReply)reply).Verdict.Error));
    }
}
