namespace ActorBroker.Hocon.Tests;

public sealed class HoconUnitsTests
{
    [Theory]
    [InlineData("retention.ms", "3d", "259200000")]
    [InlineData("retention.ms", "3 h 20 min", "12000000")]
    [InlineData("retention.ms", "7", "7")]
    [InlineData("retention.ms", "-1", "-1")]
    [InlineData("log.retention.hours", "2d", "48")]
    [InlineData("segment.bytes", "1.5GiB", "1610612736")]
    [InlineData("producer_byte_rate", "10 MB/s", "10000000")]
    [InlineData("producer_byte_rate", "1e6", "1e6")]
    [InlineData("share.auto.offset.reset", "by_duration:1h", "by_duration:PT1H")]
    [InlineData("ssl.key.password", "3d", "3d")]
    public void A_setting_gets_the_unit_in_its_name(string name, string value, string plain) =>
        Assert.Equal(plain, HoconUnits.ToPlainNumber(name, value));

    [Theory]
    [InlineData("retention.ms", "3GB")]
    [InlineData("retention.ms", "99999999999999d")]
    [InlineData("retention.bytes", "3d")]
    [InlineData("log.retention.hours", "30m")]
    public void A_unit_that_does_not_fit_is_rejected(string name, string value) =>
        Assert.Throws<FormatException>(() => HoconUnits.ToPlainNumber(name, value));

    [Theory]
    [InlineData("10", 10)]
    [InlineData("10ms", 10)]
    [InlineData("1.5 s", 1_500)]
    [InlineData("2 minutes", 120_000)]
    [InlineData("1h", 3_600_000)]
    [InlineData("7 days", 604_800_000)]
    [InlineData("2w", 1_209_600_000)]
    [InlineData("250us", 0.25)]
    [InlineData("-1", -1)]
    public void Durations_have_units(string text, double milliseconds)
    {
        Assert.True(HoconUnits.TryDuration(text, out var duration));
        Assert.Equal(milliseconds, duration.TotalMilliseconds);
    }

    [Theory]
    [InlineData("10", 10)]
    [InlineData("10B", 10)]
    [InlineData("64k", 65_536)]
    [InlineData("64KiB", 65_536)]
    [InlineData("64 kB", 64_000)]
    [InlineData("1.5m", 1_572_864)]
    [InlineData("1GiB", 1_073_741_824)]
    [InlineData("1 GB", 1_000_000_000)]
    [InlineData("-1", -1)]
    public void Sizes_have_units(string text, long expected)
    {
        Assert.True(HoconUnits.TryBytes(text, out var bytes));
        Assert.Equal(expected, bytes);
    }

    [Theory]
    [InlineData("99999999999999999999999 days")]
    [InlineData("3 parsecs")]
    [InlineData("ten")]
    [InlineData("")]
    public void What_is_no_duration_or_too_long_is_refused(string text) => Assert.False(HoconUnits.TryDuration(text, out _));

    [Theory]
    [InlineData("99999999999 TiB")]
    [InlineData("3 stones")]
    [InlineData("1e3")]
    [InlineData("")]
    public void What_is_no_size_or_too_large_is_refused(string text) => Assert.False(HoconUnits.TryBytes(text, out _));
}
