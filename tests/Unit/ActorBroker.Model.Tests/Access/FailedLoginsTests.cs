using ActorBroker.Model.Security;

namespace ActorBroker.Model.Tests.Access;

public sealed class FailedLoginsTests
{
    [Theory]
    [InlineData("10.0.0.1", "ann", true, 200)]
    [InlineData("10.0.0.1", "ann", false, 10)]
    [InlineData("10.0.0.2", "ann", true, 10)]
    [InlineData("10.0.0.1", "bob", true, 10)]
    public void Only_an_address_that_has_proved_an_earlier_password_gets_the_higher_limit(
        string address, string user, bool isChanged, int limit)
    {
        var version = 1;
        var failures = new FailedLogins(new StoppedClock(), 10) { VersionOf = _ => version };
        failures.NoteProof("10.0.0.1", "ann");
        version += isChanged ? 1 : 0;
        failures.NoteProof(address, user);

        var count = 0;
        while (count < 1000 && !failures.IsReached(address, user))
        {
            failures.CountAt(address, user, passwordHash: null);
            count++;
        }

        Assert.Equal(limit, count);
    }

    private sealed class StoppedClock : TimeProvider
    {
        public override long GetTimestamp() => 0;
    }
}
