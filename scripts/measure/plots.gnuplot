# Draws the rows of results/speed.md that have a ratio. Run it with make plots.
set encoding utf8
set terminal svg size 820,500 font "sans-serif,12" background rgb "white"
set output "results/speed.svg"
set datafile separator "|"
table = "< grep -E '[0-9] [|] (higher|lower) [|]$' results/speed.md"

# The columns of the table; the first is empty.
isLower(_) = trim(strcol(11)) eq "lower"
figure(_) = trim(strcol(3)) . (isLower(0) ? " (lower is better)" : "")
ratio(_) = column(7)
lowest(_) = words(strcol(9)) ? real(word(strcol(9), 1)) : ratio(0)
highest(_) = words(strcol(9)) ? real(word(strcol(9), 3)) : ratio(0)
wins(_) = isLower(0) ? ratio(0) < 1 : ratio(0) > 1
bar(ifWon) = wins(0) == ifWon ? ratio(0) : 1 # bars start at 1, so the others are empty

stats table using (lowest(0)):(highest(0)) nooutput
set logscale x 2
set xrange [(STATS_min_x < 0.5 ? STATS_min_x : 0.5) / 1.2 : (STATS_max_y > 4 ? STATS_max_y : 4) * 1.2]
set yrange [STATS_records - 0.4 : -0.6]
set xlabel "maelraft / peer (logarithmic)"
set format x "%g"
set ytics scale 0
set grid xtics
set key above right
set style fill solid noborder
set lmargin at screen 0.46
set arrow from 1, graph 0 to 1, graph 1 nohead front

plot table using (1):0:(1):(bar(1)):($0 - 0.3):($0 + 0.3) with boxxyerror \
		title "maelraft wins" linecolor rgb "#86c5a5", \
	"" using (1):0:(1):(bar(0)):($0 - 0.3):($0 + 0.3) with boxxyerror \
		title "maelraft loses" linecolor rgb "#e8a15c", \
	"" using (ratio(0)):0:(lowest(0)):(highest(0)):ytic(figure(0)) with xerrorbars \
		title "range" linecolor rgb "#555555" pointtype 0
