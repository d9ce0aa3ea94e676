using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Membership.Tests;

public sealed class PromptFailureDetectorTests
{
    private readonly FakeTimeProvider time = new();
    private readonly OwnPauses ownPauses;
    private readonly PromptFailureDetector detector;
    private bool isStarting;

    public PromptFailureDetectorTests()
    {
        ownPauses = new OwnPauses(time);
        detector = new PromptFailureDetector(TimeSpan.FromMilliseconds(1500), time, ownPauses, () => isStarting);
    }

    [Fact]
    public void A_member_that_is_heard_regularly_is_missed_after_the_acceptable_pause()
    {
        Hear(20, everyMs: 200);

        Assert.True(IsAvailableAfter(1_490));
        Assert.False(IsAvailableAfter(20));
    }

    [Fact]
    public void Where_pauses_are_long_silence_must_last_twice_as_long()
    {
        Hear(20, everyMs: 200);
        Hear(1, everyMs: 1_200);

        Assert.True(IsAvailableAfter(2_390));
        Assert.False(IsAvailableAfter(20));
    }

    [Fact]
    public void Who_is_held_up_himself_waits_longer_for_others()
    {
        Hear(20, everyMs: 200);
        Look(afterMs: 50);
        Look(afterMs: 500); // the machine is busy
        Hear(1, everyMs: 50);

        Assert.True(IsAvailableAfter(3_400));
        Assert.False(IsAvailableAfter(200));
    }

    [Fact]
    public void Checking_a_contact_does_not_hide_a_pause_of_the_membership_actors()
    {
        var interval = TimeSpan.FromMilliseconds(200);
        Hear(20, everyMs: 200);
        Look(afterMs: 50);
        for (var tick = 0; tick < 3; tick++)
        {
            time.Advance(interval);
            Assert.False(detector.CanRelyOn(null, interval));
        }

        Look(afterMs: 0);

        Assert.Equal(3 * interval, ownPauses.Longest);
    }

    [Fact]
    public void A_process_that_was_stopped_is_not_a_busy_machine()
    {
        Hear(20, everyMs: 200);
        Look(afterMs: 4_000);

        Assert.False(detector.IsAvailable);
    }

    [Fact]
    public void A_long_pause_is_forgotten()
    {
        Hear(20, everyMs: 200);
        Hear(1, everyMs: 1_200);
        Hear(200, everyMs: 200);

        Assert.False(IsAvailableAfter(1_510));
    }

    [Fact]
    public void A_member_that_starts_may_be_slow()
    {
        Hear(1, everyMs: 200); // made up by who watches

        Assert.True(IsAvailableAfter(9_900));
        Assert.False(IsAvailableAfter(200));
    }

    [Fact]
    public void A_node_is_patient_with_others_until_it_serves()
    {
        isStarting = true;
        Hear(20, everyMs: 200);
        Assert.True(IsAvailableAfter(9_900));

        isStarting = false;

        Assert.False(detector.IsAvailable);
    }

    [Fact]
    public void A_node_that_starts_misses_an_ended_process_at_once_and_a_silent_one_in_the_end()
    {
        isStarting = true;
        Hear(20, everyMs: 200);
        Assert.False(IsAvailableAfter(10_100));
        Hear(1, everyMs: 200);

        detector.NoteEnd();

        Assert.False(detector.IsAvailable);
    }

    [Fact]
    public void One_that_nobody_watches_yet_is_available()
    {
        Assert.False(detector.IsMonitoring);
        Assert.True(IsAvailableAfter(60_000));
    }

    [Fact]
    public void An_ended_process_is_missed_at_once_whatever_was_on_its_way()
    {
        Hear(20, everyMs: 200);

        detector.NoteEnd();
        Hear(1, everyMs: 20);

        Assert.False(detector.IsAvailable);
    }

    [Fact]
    public void A_process_that_ended_before_its_first_heartbeat_stays_unavailable()
    {
        detector.NoteEnd();

        // Akka.NET synthesizes a first heartbeat for each member that is not monitored after expected-response-after.
        Hear(detector.IsMonitoring ? 0 : 1, everyMs: 500);

        Assert.False(detector.IsAvailable);
    }

    [Fact]
    public void One_that_is_heard_on_had_not_ended()
    {
        Hear(20, everyMs: 200);

        detector.NoteEnd();
        Hear(2, everyMs: 200);

        Assert.True(detector.IsAvailable);
    }

    private void Hear(int times, int everyMs)
    {
        for (var i = 0; i < times; i++)
        {
            Pass(everyMs, lookEveryMs: 10);
            detector.HeartBeat();
        }
    }

    private void Look(int afterMs)
    {
        time.Advance(TimeSpan.FromMilliseconds(afterMs));
        ownPauses.Look();
    }

    private void Pass(int ms, int lookEveryMs)
    {
        for (var left = ms; left > 0; left -= lookEveryMs)
        {
            Look(Math.Min(left, lookEveryMs));
        }
    }

    /// <param name="ms">How long nothing is heard.</param>
    private bool IsAvailableAfter(int ms)
    {
        Pass(ms, lookEveryMs: 10);
        return detector.IsAvailable;
    }
}
