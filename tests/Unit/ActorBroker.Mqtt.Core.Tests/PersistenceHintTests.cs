using ActorBroker.Mqtt.Wire;

namespace ActorBroker.Mqtt.Core.Tests;

public sealed class PersistenceHintTests
{
    [Theory]
    [InlineData("100d00044d5154540400003c000161", true)]
    [InlineData("100d00044d5154540402003c000161", false)]
    [InlineData("101300044d5154540502003c05110000003c000161", true)]
    [InlineData("100e00044d5154540500003c00000161", false)]
    [InlineData("101300044d5154540502003c0511", false)]
    [InlineData("474554", false)]
    [InlineData("", false)]
    public void The_first_bytes_show_whether_a_session_is_persistent(string hex, bool expected) =>
        Assert.Equal(expected, PacketDecoder.RequestsPersistence(Convert.FromHexString(hex)));
}
