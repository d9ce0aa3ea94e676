using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Node;

namespace ActorBroker.Tests.Hosting;

public sealed class VoterDirectoryTests
{
    private static readonly VoterOptions[] Configured = [Voter(1, "a"), Voter(2, "b"), Voter(3, "c")];

    [Fact]
    public void Voters_that_agree_with_the_settings_are_not_stored()
    {
        var directory = new VoterDirectory(Configured, hasIds: true, stored: null);

        directory.Adopt([new(3), new(2), new(1)]);

        Assert.Null(directory.Text);
    }

    [Fact]
    public void A_replaced_voter_outlasts_a_restart_with_the_old_settings() =>
        Assert.Equal([Voter(2, "moved"), Voter(3, "c"), Voter(4, "::1")], new VoterDirectory(Configured, hasIds: true, Stored()).Voters);

    [Fact]
    public void Edited_settings_come_before_the_stored_addresses()
    {
        var directory = new VoterDirectory([Voter(2, "edited"), Voter(3, "c")], hasIds: true, Stored());

        directory.Adopt([new(2), new(3), new(4)]);

        Assert.Equal([Voter(2, "edited"), Voter(3, "c"), Voter(4, "::1")], directory.Voters);
    }

    [Fact]
    public void A_voter_without_an_address_still_counts()
    {
        var directory = new VoterDirectory(Configured, hasIds: true, stored: null);

        directory.Adopt([new(1), new(7)]);

        Assert.Equal([9093, 0], new VoterDirectory(Configured, hasIds: true, directory.Text).Voters.Select(voter => voter.Address.Port));
    }

    [Fact]
    public void A_truncated_file_is_ignored() => Assert.All(
        Enumerable.Range(0, Stored().Length),
        length => Assert.Equal(Configured, new VoterDirectory(Configured, hasIds: true, Stored()[..length]).Voters));

    private static VoterOptions Voter(int id, string host) => new(new NodeId(id), new HostPort(host, 9093));

    private static string Stored()
    {
        var directory = new VoterDirectory(Configured, hasIds: true, stored: null);
        directory.Learn([Voter(2, "moved"), Voter(4, "::1")]);
        directory.Adopt([new(2), new(3), new(4)]);
        return directory.Text!;
    }
}
