using System.Net;
using ActorBroker.Configuration;
using ActorBroker.Model.Options;
using ActorBroker.Start;

namespace ActorBroker.Tests.Start;

public sealed class StartBannerTests
{
    [Theory]
    [InlineData(SecurityProtocol.Plaintext, "Try it from another terminal:")]
    [InlineData(SecurityProtocol.SaslPlaintext, "Try it from another terminal, with your client's security settings added:")]
    public void The_example_says_when_it_needs_security_settings(SecurityProtocol protocol, string expected)
    {
        using var output = new StringWriter();
        var options = OptionsLoader.Load(new()).Options;

        StartBanner.Write(output, options, "the-shop", [new("CLIENTS", new(IPAddress.Loopback, 9092), "localhost", 9092, protocol)]);

        Assert.Contains(expected, output.ToString());
    }
}
