using ActorBroker.Model.Options;

namespace ActorBroker.Configuration.Tests;

/// <summary>What <c>hocon/secure.conf</c> promises.</summary>
public sealed class SecureProfileTests
{
    private static readonly BrokerOptions Secure = OptionsLoader.Load(new SettingSources
    {
        ConfigFile = Path.Combine(Checkout.Root, "hocon", "secure.conf"),
        Sets = ["cluster.voters=1@broker-1:9093,2@broker-2:9093,3@broker-3:9093"],
    }).Options;

    [Fact]
    public void Clients_get_in_over_tls_and_with_a_password_alone()
    {
        var listener = Assert.Single(Secure.Listeners);
        Assert.Equal(SecurityProtocol.SaslSsl, listener.Protocol);
        Assert.NotNull(listener.Tls);
        Assert.Equal(["SCRAM-SHA-512", "SCRAM-SHA-256"], listener.Sasl!.EnabledMechanisms);
    }

    [Fact]
    public void Who_is_in_may_do_what_acls_allow()
    {
        Assert.True(Secure.Authorizer.Enabled);
        Assert.Equal(["User:admin"], Secure.Authorizer.SuperUsers);
        Assert.False(Secure.Authorizer.AllowEveryoneIfNoAclFound);
    }

    [Fact]
    public void Nodes_show_each_other_certificates()
    {
        Assert.Equal(PeerEncryption.Required, Secure.Cluster.Encryption);
        Assert.NotNull(Secure.Cluster.Tls);
    }

    [Fact]
    public void Changes_and_refusals_are_kept() => Assert.Equal("audit", Secure.Audit.Topic);
}
