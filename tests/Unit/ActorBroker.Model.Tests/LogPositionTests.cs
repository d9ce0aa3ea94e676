namespace ActorBroker.Model.Tests;

public sealed class LogPositionTests
{
    private static readonly LogPosition Position = new(new("00112233445566778899aabbccddeeff"), 3, 20);

    [Fact]
    public void The_stored_form_is_frozen()
    {
        Assert.Equal("20@00112233445566778899aabbccddeeff:3", Position.ToString());
        Assert.Equal(Position, LogPosition.Parse("20@00112233445566778899aabbccddeeff:3"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("20")]
    [InlineData("20@topic:3")]
    [InlineData("-1@00112233445566778899aabbccddeeff:3")]
    [InlineData("20@00112233445566778899aabbccddeeff:-2")]
    public void Other_text_is_not_a_position(string text) => Assert.Null(LogPosition.Parse(text));

    [Theory]
    [InlineData(19, 3, true)]
    [InlineData(19, 0, true)]
    [InlineData(19, 4, false)]
    [InlineData(20, 3, false)]
    public void A_position_covers_only_the_records_that_its_leader_had(long offset, int epoch, bool expected) =>
        Assert.Equal(expected, Position.Covers(offset, epoch));

    [Fact]
    public void The_epoch_applies_only_to_earlier_offsets() =>
        Assert.Equal((3, -1), (Position.MoveTo(5).LeaderEpoch, Position.MoveTo(21).LeaderEpoch));
}
