import re
def tier(name): return "quick"
PATTERNS=()
def weight(name): return 1
